swarm_add_plugin(releases
  SOURCES src/authors.cpp src/recorder.cpp src/records.cpp src/release_service.cpp src/slow_releases.cpp src/specs.cpp
          src/versions.cpp src/migration_rules.cpp src/progress_feed.cpp src/rollout_requests.cpp src/rollouts.cpp
          src/removed_services.cpp src/stack_state.cpp src/variable_service.cpp
  LINK swarm_access_roles swarm_base swarm_model swarm_fields swarm_rollout swarm_spec swarm_task_counts
       swarm_validation swarm_service_data)
swarm_add_test(releases_test LABEL unit
  SOURCES tests/release_rules_test.cpp tests/release_service_test.cpp tests/releases_test.cpp
          tests/variable_service_test.cpp
  LINK releases_descriptor swarm_fakes)
