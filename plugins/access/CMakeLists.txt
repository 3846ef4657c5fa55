swarm_add_plugin(access
  SOURCES src/admitted_call.cpp src/grant_service.cpp src/grant_table.cpp src/guard.cpp src/instances.cpp
          src/field_table.cpp src/lookups.cpp src/ownership.cpp src/request_checks.cpp src/rules.cpp src/service_limits.cpp
          src/permissions.cpp src/planned_writes.cpp src/quota.cpp src/stream_quota.cpp src/visibility.cpp src/volume_checks.cpp
          src/grant_problems.cpp src/label_rights.cpp src/owner_claims.cpp src/owner_table.cpp src/owner_upkeep.cpp
  LINK swarm_conditions swarm_task_output swarm_access_roles swarm_base swarm_constraint swarm_model swarm_domains swarm_fields swarm_pki swarm_privileges swarm_registry swarm_spec swarm_validation swarm_volume_roles)
swarm_add_test(access_test LABEL unit SOURCES tests/deployer_test.cpp tests/label_rights_test.cpp tests/owners_test.cpp tests/planned_writes_test.cpp tests/quota_test.cpp tests/rules_test.cpp
  LINK access_lib swarm_core_internal swarm_fakes swarm_template)
