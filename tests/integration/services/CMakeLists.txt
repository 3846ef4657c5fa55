# What services ask for beyond running a task: jobs, labels, volumes and logs.
swarm_add_test(logs_test LABEL integration WAITS TIMEOUT 600 SOURCES logs_test.cpp
  LINK swarm_test_cluster swarm_core_internal)
swarm_add_test(cluster_volumes_test LABEL integration WAITS TIMEOUT 600 SOURCES volumes_test.cpp
  LINK swarm_test_cluster swarm_csi_fake)
swarm_add_test(automation_integration_test LABEL integration WAITS TIMEOUT 300 SOURCES automation_test.cpp
  LINK swarm_test_cluster swarm_fake_engine)
swarm_add_test(jobs_test LABEL integration WAITS TIMEOUT 300 SOURCES jobs_test.cpp LINK swarm_test_cluster)
swarm_add_test(labels_test LABEL integration WAITS TIMEOUT 300 SOURCES labels_test.cpp
  LINK swarm_test_cluster swarm_test_registry)
swarm_add_test(long_lists_test LABEL integration TIMEOUT 300 SOURCES long_lists_test.cpp
  LINK swarm_test_minted swarm_base)
swarm_slow_cases(cluster_volumes_test EXCEPT *.APluginMayHaveAFileSystemOfItsOwn)
