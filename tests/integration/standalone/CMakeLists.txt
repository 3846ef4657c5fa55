# Containers outside of services on overlay networks.
swarm_add_test(standalone_test LABEL interop WAITS TIMEOUT 900 SOURCES standalone_test.cpp
  LINK swarm_test_cluster)
swarm_with_newer_engine(standalone_test)
