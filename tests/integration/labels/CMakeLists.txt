# What labels ask for beyond Docker Swarm, through the real programs.
swarm_add_test(labels_test LABEL integration WAITS TIMEOUT 300 SOURCES labels_test.cpp
  LINK swarm_test_support swarm_test_registry)
