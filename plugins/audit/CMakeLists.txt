swarm_add_plugin(audit
  SOURCES src/audit_log.cpp src/file_series.cpp src/lines.cpp src/methods.cpp
          src/record_copies.cpp src/replicator.cpp src/record_service.cpp src/recording_filter.cpp src/shares.cpp src/units.cpp
  LINK swarm::api swarm_access_roles swarm_audit_roles swarm_base swarm_fields swarm_model swarm_validation swarm_volume_roles PkgConfig::absl_strings)
swarm_optimise(audit_lib)
swarm_add_test(audit_test LABEL unit SOURCES tests/audit_log_test.cpp tests/records_test.cpp tests/record_copies_test.cpp
  LINK audit_lib swarm_fakes swarm_core_internal)
