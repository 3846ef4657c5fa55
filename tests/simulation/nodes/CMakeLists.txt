# Whole nodes, as swarmd runs them, in one thread.
foreach(plugin raft store proxy_raft dispatcher ca agent executor_sim controlapi orchestrator
        scheduler allocator rolemanager task_streams local_volumes)
  list(APPEND descriptors ${plugin}_descriptor)
endforeach()
swarm_add_test(nodes_simulation_test LABEL simulation TIMEOUT 36000
  SOURCES nodes.cpp nodes_simulation_test.cpp recovery.cpp roles_test.cpp secured_network.cpp
          membership_simulation_test.cpp accepted_extremes_test.cpp volume_executor.cpp
          volumes_simulation_test.cpp
  LINK swarm_core_internal swarm_standard swarm_pki spdlog::spdlog ${descriptors} swarm_spec swarm_test_extremes)
swarm_long_cases(nodes_simulation_test WHOLE AcceptedExtremesTest.*
  SEEDED *.EveryClusterRecoversWithoutAnOperator *.EveryAnswerHoldsInAnyOrderOfEvents *.NoSecondWriterAndNoSilentEmptyVolume)
