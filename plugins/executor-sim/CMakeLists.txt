swarm_add_plugin(executor-sim
  SOURCES src/sim_controller.cpp src/sim_executor.cpp src/sim_log.cpp src/sim_options.cpp)
target_link_libraries(executor_sim_lib PRIVATE swarm_basics swarm_conditions swarm_model)
if(SWARM_TESTS)
  swarm_add_test(executor_sim_conformance_test LABEL conformance CASES */ExecutorSuite.*
    SOURCES tests/sim_conformance_test.cpp LINK executor_sim_lib swarm_executor_conformance)
  swarm_add_test(executor_sim_test LABEL unit
    SOURCES tests/sim_executor_test.cpp LINK executor_sim_lib)
endif()
