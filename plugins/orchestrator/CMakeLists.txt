swarm_add_plugin(orchestrator
  SOURCES src/enforcer.cpp src/global.cpp src/handovers.cpp src/job_rules.cpp src/jobs.cpp
          src/orchestrator.cpp src/reaper.cpp src/replicated.cpp src/restart_supervisor.cpp
          src/saved_hostnames.cpp src/service_queue.cpp src/standby_rules.cpp src/standbys.cpp src/succession.cpp
          src/stops.cpp src/task_rules.cpp src/task_writes.cpp src/tools.cpp
          src/updater.cpp src/updater_limit.cpp src/updater_status.cpp
  LINK swarm_audit_roles swarm_base swarm_constraint swarm_model swarm_slots swarm_jobs swarm_spec
       swarm_service_data)
target_link_libraries(orchestrator_lib PRIVATE swarm_automation)
swarm_add_test(orchestrator_test LABEL unit
  SOURCES tests/enforcer_test.cpp tests/global_test.cpp tests/jobs_test.cpp tests/reaper_test.cpp tests/replicated_test.cpp
          tests/restart_test.cpp tests/startup_test.cpp tests/stop_test.cpp tests/task_rules_test.cpp tests/updater_test.cpp
  LINK orchestrator_lib swarm_fakes)
