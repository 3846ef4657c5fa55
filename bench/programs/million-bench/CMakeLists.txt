# A real manager with thousands of real agents whose tasks are simulated. bench/million-tasks runs it.
add_executable(million-bench agents.cpp cluster.cpp main.cpp observers.cpp phases.cpp services.cpp)
target_link_libraries(million-bench PRIVATE agent_lib executor_sim_lib swarm_fakes swarm_core_internal
  swarm_pki swarm_warnings swarm_malloc Threads::Threads)
