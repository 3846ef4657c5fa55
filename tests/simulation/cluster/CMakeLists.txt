# Whole clusters in one thread: every shipped plugin of a manager, agents over a lossy network.
foreach(plugin raft store proxy_raft dispatcher orchestrator scheduler allocator
        keymanager rolemanager gossip logbroker volumes agent executor_sim)
  list(APPEND descriptors ${plugin}_descriptor)
endforeach()
swarm_add_test(cluster_simulation_test LABEL simulation TIMEOUT 1800
  SOURCES cluster.cpp cluster_simulation_test.cpp memory.cpp stored_extremes_test.cpp
  LINK swarm_core_internal swarm_standard ${descriptors} swarm_spec swarm_test_extremes)
swarm_long_cases(cluster_simulation_test WHOLE StoredExtremesTest.*)
