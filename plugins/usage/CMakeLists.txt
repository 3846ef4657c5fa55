swarm_add_plugin(usage
  SOURCES src/collector.cpp src/query.cpp src/reports.cpp src/usage_metrics.cpp
          src/usage_unit.cpp
  LINK swarm::api swarm_access_roles swarm_base swarm_conditions swarm_model swarm_task_counts
       swarm_usage_roles swarm_volume_verdicts)
swarm_add_test(usage_test LABEL unit SOURCES tests/usage_test.cpp
  LINK usage_descriptor swarm_fakes swarm_core_internal swarm_test_support)
