# Backups of running clusters, and the move between consensus plugins.
swarm_add_test(backup_test LABEL integration WAITS TIMEOUT 600 SOURCES backup_test.cpp
  LINK swarm_test_cluster swarm_test_etcd)
swarm_add_test(other_log_test LABEL integration WAITS SOURCES other_log_test.cpp
  LINK swarm_test_cluster swarm_test_etcd)
