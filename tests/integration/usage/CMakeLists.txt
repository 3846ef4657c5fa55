# What tasks use, from their executors to swarmctl and the autoscaler.
swarm_add_test(usage_cluster_test LABEL integration WAITS TIMEOUT 600 SOURCES usage_cluster_test.cpp
  LINK swarm_test_cluster)
