swarm_add_plugin(ca
  SOURCES src/adoption.cpp src/authority.cpp src/cluster_root.cpp src/enrolment.cpp src/external.cpp
          src/founding.cpp src/identity.cpp src/joining.cpp src/keeper.cpp src/key_store.cpp
          src/log_keys.cpp src/recovery.cpp src/renewing.cpp src/rotation.cpp src/server.cpp
          src/address_pools.cpp src/previous_pair.cpp src/restoring.cpp src/migration.cpp
  LINK swarm_peers swarm_cfssl swarm_pki swarm_wal swarm::api)
target_link_libraries(ca_lib PRIVATE swarm_basics swarm_network_report swarm_constraint swarm_kit
  swarm_lenient_writers swarm_model swarm_registry swarm_spec)
swarm_add_test(ca_test LABEL unit
  SOURCES tests/external_test.cpp tests/identity_test.cpp tests/joining_test.cpp tests/keeper_test.cpp
          tests/rotation_test.cpp tests/server_test.cpp tests/address_pools_test.cpp tests/migration_test.cpp
  LINK ca_lib swarm_kit swarm_model swarm_spec swarm_consensus swarm_fakes swarm_core_internal)
