# Notifications of a real cluster, at a receiver of the test's own.
swarm_add_test(notify_cluster_test LABEL integration WAITS TIMEOUT 600 SOURCES notify_cluster_test.cpp
  LINK swarm_test_cluster swarm_http_server swarm_base swarm_core_internal)
