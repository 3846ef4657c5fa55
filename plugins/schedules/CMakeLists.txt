swarm_add_plugin(schedules
  SOURCES src/hung_runs.cpp src/record.cpp src/run.cpp src/schedule.cpp src/schedules.cpp src/visit.cpp
  LINK swarm::kit swarm_slots swarm_audit_roles swarm_automation swarm_cron swarm_model swarm_spec)
swarm_add_test(schedules_test LABEL unit
  SOURCES tests/labels_test.cpp tests/runs_test.cpp
  LINK schedules_descriptor swarm_fakes)
