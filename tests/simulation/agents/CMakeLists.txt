# Dispatcher and agents alone, over a network that delays and loses.
swarm_add_test(agents_simulation_test LABEL simulation
  SOURCES agents_simulation_test.cpp lost_nodes_test.cpp removed_nodes_test.cpp
  LINK dispatcher_lib agent_lib executor_sim_lib swarm_fakes swarm_core_internal
       orchestrator_descriptor allocator_descriptor scheduler_descriptor)
swarm_add_test(agents_threads_test LABEL integration
  SOURCES agents_threads_test.cpp
  LINK dispatcher_lib agent_lib executor_sim_lib swarm_fakes swarm_core_internal)
swarm_add_test(logs_simulation_test LABEL simulation
  SOURCES logs_simulation_test.cpp
  LINK logbroker_lib dispatcher_lib agent_lib executor_sim_lib swarm_fakes swarm_core_internal)
