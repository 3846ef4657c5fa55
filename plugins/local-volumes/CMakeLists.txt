swarm_add_plugin(local-volumes
  SOURCES src/claims.cpp src/copies.cpp src/files.cpp src/inventory.cpp src/node_calls.cpp src/notices.cpp
          src/borrowers.cpp src/operation.cpp src/placement.cpp src/plans.cpp src/reconcile.cpp src/transfer.cpp
          src/data_plan.cpp src/mount_warnings.cpp src/namespace_owners.cpp src/project_folders.cpp src/second_writers.cpp
          src/project_node.cpp src/restore_plan.cpp src/tie_cache.cpp src/tie_resolver.cpp src/ties.cpp
          src/returning.cpp src/users.cpp src/volume_catalog.cpp src/volume_list.cpp src/volume_service.cpp
  LINK swarm_access_roles swarm_automation swarm_base swarm_constraint swarm_coroutines swarm_conditions swarm_model
       swarm_service_data swarm_slots swarm_privileges swarm_spec swarm_template
       swarm_lenient_writers swarm_restore_record swarm_volume_mounts)
swarm_add_test(volume_labels_test LABEL unit SOURCES tests/labels_test.cpp LINK local_volumes_lib)
swarm_add_test(volume_placement_test LABEL unit SOURCES tests/volume_placement_test.cpp tests/data_rules_test.cpp
          tests/mount_kinds_test.cpp tests/operation_test.cpp tests/project_node_test.cpp tests/volume_catalog_test.cpp
  LINK local_volumes_descriptor orchestrator_descriptor scheduler_descriptor allocator_descriptor
       rebalancer_descriptor swarm_fakes)
