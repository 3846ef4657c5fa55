# Starts and ends every scope of the plugins listed here, again and again, on both runtimes.
set(descriptors)
foreach(plugin raft store proxy_raft dispatcher controlapi ca orchestrator scheduler
        allocator keymanager rolemanager gossip logbroker volumes agent executor_sim)
  list(APPEND descriptors ${plugin}_descriptor)
endforeach()
swarm_add_test(scope_cycling_test LABEL simulation TSAN TIMEOUT 1200
  SOURCES rigs.cpp scope_cycling_test.cpp LINK swarm_core_internal swarm_standard ${descriptors})
