swarm_add_plugin(backup
  SOURCES src/backups.cpp src/restore.cpp src/restored_store.cpp src/store_pieces.cpp
          src/administration.cpp src/backup_choice.cpp src/coverage.cpp src/history.cpp src/images.cpp src/job.cpp src/node_calls.cpp
          src/policy.cpp src/problems.cpp src/recovery.cpp src/repository.cpp src/repository_service.cpp
          src/expiry.cpp src/generations.cpp src/last_policy.cpp src/restic.cpp src/restore_stack.cpp
          src/restore_volumes.cpp src/save.cpp src/save_volumes.cpp src/slot_volumes.cpp src/verify.cpp
  LINK swarm::kit swarm_access_roles swarm_audit_roles swarm_automation swarm_backup_file swarm_base
       swarm_conditions swarm_constraint swarm_model swarm_consensus swarm_cron swarm_images_role swarm_registry swarm_rollout
       swarm_spec swarm_machine_check swarm_task_wire swarm_volume_mounts)

pkg_check_modules(fuse REQUIRED IMPORTED_TARGET fuse3)
add_executable(swarm-backup program/archive_writer.cpp program/remote_tree.cpp program/swarm_backup.cpp program/view.cpp)
target_include_directories(swarm-backup PRIVATE src)
target_link_libraries(swarm-backup PRIVATE swarm_basics swarm_pause_record swarm_tar PkgConfig::fuse swarm_warnings)
install(TARGETS swarm-backup RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
add_dependencies(swarm_backup swarm-backup)

swarm_add_test(backup_pieces_test LABEL unit SOURCES tests/store_pieces_test.cpp LINK backup_lib)
swarm_add_test(backup_rules_test LABEL unit SOURCES tests/coverage_test.cpp tests/rules_test.cpp LINK backup_lib swarm_fakes)
