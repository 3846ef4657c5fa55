# What the services of a Compose file are on real nodes, and for Docker's client.
swarm_add_test(stack_convert_test LABEL interop WAITS TIMEOUT 400 SOURCES stack_convert_test.cpp
  LINK swarm_test_cluster)
