# Components that labels steer, with those that they rely on.
swarm_add_test(rebalancing_simulation_test LABEL simulation
  SOURCES rebalancing_simulation_test.cpp
  LINK allocator_descriptor orchestrator_descriptor rebalancer_descriptor scheduler_descriptor
       swarm_fakes)
swarm_add_test(scheduled_jobs_simulation_test LABEL simulation
  SOURCES scheduled_jobs_simulation_test.cpp
  LINK allocator_descriptor orchestrator_descriptor schedules_descriptor scheduler_descriptor
       swarm_fakes)
swarm_add_test(label_admission_test LABEL unit
  SOURCES admission_test.cpp
  LINK autoscaler_descriptor rebalancer_descriptor schedules_descriptor swarm_fakes)
