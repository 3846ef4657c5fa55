# Nodes in each role answer Docker's clients for their engine.
swarm_add_test(own_engine_test LABEL interop WAITS TIMEOUT 600 SOURCES own_engine_test.cpp
  LINK swarm_test_cluster)
swarm_with_newer_engine(own_engine_test)
