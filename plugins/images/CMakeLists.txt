swarm_add_plugin(images
  SOURCES src/protocol.cpp src/options.cpp src/uplink.cpp src/node_session.cpp src/copies.cpp
          src/lease_collector.cpp src/operator_service.cpp src/exporter.cpp src/node_images.cpp
          src/catalog.cpp src/directory.cpp src/relay.cpp src/cache_service.cpp src/removal.cpp
          src/node_logins.cpp src/node_registries.cpp
          src/stack_facts.cpp src/client_images.cpp src/prefetcher.cpp
          src/pin_keeper.cpp src/pin_rules.cpp src/tag_lookup.cpp src/task_images.cpp
  LINK swarm_conditions swarm::api swarm_attachment swarm_constraint swarm_peers swarm_model swarm_spec swarm_image_store swarm_registry swarm_restore_record
       swarm_privileges swarm_rollout swarm_service_data)
swarm_add_test(node_logins_test LABEL unit TSAN SOURCES tests/node_logins_test.cpp
  LINK images_lib swarm_test_support swarm_core_internal)
swarm_add_test(images_sharing_test LABEL simulation SOURCES tests/pins_test.cpp tests/sharing_test.cpp
  LINK images_lib swarm_fakes swarm_core_internal)
