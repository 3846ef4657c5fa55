swarm_add_plugin(controlapi
  PROTOCOL swarmd/v1/problems.proto
  SOURCES
    src/admission.cpp src/backend.cpp src/cluster_redaction.cpp src/cluster_update.cpp
    src/clusters.cpp src/configs.cpp src/container_spec.cpp src/control_api.cpp src/durations.cpp src/extensions.cpp src/filters.cpp
    src/gate.cpp src/health.cpp src/network_addresses.cpp src/networks.cpp src/node_removal.cpp
    src/nodes.cpp src/outside.cpp src/references.cpp src/registrar.cpp src/root_rotation.cpp src/resources.cpp src/secrets.cpp src/service_checks.cpp
    src/service_lifecycle.cpp src/service_networks.cpp src/service_spec.cpp src/service_statuses.cpp src/service_update.cpp
    src/services.cpp src/task_lists.cpp src/task_selection.cpp src/task_summary.cpp src/task_spec.cpp src/tasks.cpp src/volumes.cpp
    src/past_changes.cpp src/secret_redaction.cpp src/watch_api.cpp src/watch_message.cpp src/watch_selector.cpp src/watcher.cpp
    src/request_limits.cpp src/deployments.cpp src/reviewed_write.cpp src/cluster_problems.cpp src/problem_service.cpp
    src/problem_listing.cpp src/service_advice.cpp src/service_problems.cpp src/node_problems.cpp
    src/network_problems.cpp src/check_runner.cpp src/replaced_versions.cpp
  LINK swarm_attachment swarm_network_report swarm_access_roles swarm_admission_servers swarm_conditions swarm_plugin_list PkgConfig::absl_strings swarm_cron swarm_mesh swarm_task_counts swarm_task_wire swarm_cfssl swarm_consensus swarm_constraint swarm_peers swarm_model swarm_service_data swarm_slots swarm_spec swarm_privileges swarm_registry swarm_rollout swarm_secret_driver swarm_base swarm_template swarm_validation swarm_pki)
swarm_add_test(controlapi_test LABEL unit
  SOURCES tests/admission_test.cpp tests/cluster_update_test.cpp tests/external_ca_test.cpp
          tests/service_lifecycle_test.cpp tests/service_spec_test.cpp tests/service_statuses_test.cpp tests/task_lists_test.cpp
          tests/deployments_test.cpp tests/volumes_test.cpp tests/request_limits_test.cpp
          tests/node_problems_test.cpp tests/service_problems_test.cpp
  LINK controlapi_lib swarm_fakes swarm_test_support)
swarm_add_test(controlapi_conformance_test LABEL conformance CASES Control*Suite.*
  SOURCES tests/advice_test.cpp tests/conformance_test.cpp
  LINK controlapi_descriptor swarm_control_conformance swarm_test_support)
swarm_add_test(watch_test LABEL unit
  SOURCES tests/watch_selector_test.cpp tests/watch_test.cpp
  LINK controlapi_lib swarm_test_manager)
