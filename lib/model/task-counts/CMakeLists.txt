# The tally of all tasks, the verdict on a service's state, and the role that shares them.
swarm_add_library(swarm_task_counts
  SOURCES src/list_view.cpp src/monitor.cpp src/running_tasks.cpp src/spread_warning.cpp src/tally.cpp
          src/verdict.cpp
  LINK swarm::api swarm_access_roles swarm_constraint swarm_model swarm_slots swarm_jobs
       swarm_service_data swarm_spec)
target_link_libraries(swarm_task_counts PRIVATE swarm_mesh)
swarm_add_test(task_counts_test LABEL unit SOURCES tests/verdict_test.cpp
  LINK swarm_task_counts swarm_fakes swarm_test_support)
