# Orchestrator, allocator and scheduler together.
swarm_add_test(orchestration_chaos_test LABEL simulation
  SOURCES chaos_simulation_test.cpp invariants.cpp lost_nodes_simulation_test.cpp silence_simulation_test.cpp
  LINK orchestrator_lib scheduler_lib allocator_lib swarm_fakes swarm_task_counts)
swarm_add_test(orchestration_worlds_test LABEL simulation TIMEOUT 1800
  SOURCES expectations.cpp invariants.cpp random_world.cpp trace.cpp worlds_simulation_test.cpp
  LINK orchestrator_lib scheduler_lib allocator_lib swarm_fakes)
swarm_add_test(orchestration_steps_test LABEL simulation TIMEOUT 1800
  SOURCES handover_simulation_test.cpp leader_steps_simulation_test.cpp slots_simulation_test.cpp
          updates_simulation_test.cpp stalls_simulation_test.cpp
  LINK orchestrator_lib scheduler_lib allocator_lib swarm_fakes swarm_task_counts)
swarm_add_test(orchestration_threads_test LABEL integration TSAN
  SOURCES components_threads_test.cpp
  LINK orchestrator_lib scheduler_lib allocator_lib swarm_fakes swarm_core_internal)
swarm_add_test(orchestration_load_test LABEL simulation TIMEOUT 1800
  SOURCES load_simulation_test.cpp LINK scale_cluster)
foreach(suite chaos worlds steps)
  swarm_long_cases(orchestration_${suite}_test SEEDED *SimulationTest.*)
endforeach()
swarm_long_cases(orchestration_load_test WHOLE LoadTest.SmallServicesPass*)
