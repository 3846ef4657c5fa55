# Admission servers of a real cluster: the SDK's template, and one of the test's own.
swarm_add_test(admission_cluster_test LABEL integration WAITS TIMEOUT 900
  SOURCES admission_cluster_test.cpp
  LINK swarm_test_cluster swarm_http_server swarm_base swarm_core_internal)
