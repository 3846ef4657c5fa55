# Who changed what, as swarmctl shows it.
swarm_add_test(audit_cluster_test LABEL integration WAITS TIMEOUT 600 SOURCES audit_cluster_test.cpp
  LINK swarm_test_cluster)
