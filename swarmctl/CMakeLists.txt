# swarmctl: a library of commands, so that tests run them in their own process, and the program.
file(GLOB sources CONFIGURE_DEPENDS src/*/*.cpp ${PROJECT_SOURCE_DIR}/plugins/*/cli/*.cpp)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS src/machines/remote.sh src/machines/remote_plugins.sh)
file(READ src/machines/remote.sh script)
file(READ src/machines/remote_plugins.sh plugins_script)
file(CONFIGURE OUTPUT remote_script.inc CONTENT "R\"sh(@script@@plugins_script@)sh\"\n" @ONLY)
# Commands register themselves, and a linker would leave them out of a static library.
add_library(swarm_ctl OBJECT src/run.cpp ${sources})
target_include_directories(swarm_ctl PUBLIC src)
target_include_directories(swarm_ctl SYSTEM PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(swarm_ctl PUBLIC swarm_client swarm_cfssl swarm_changes swarm_copied_files swarm_base swarm_pki
  swarm_access_roles swarm_model swarm_network_report swarm_rollout swarm_spec swarm_task_counts swarm_task_output swarm_template swarm_validation swarm_volume_verdicts
  PRIVATE swarm_admission_servers swarm_backup_file swarm_conditions swarm_core_internal swarm_domains swarm_fields swarm_plugin_list swarm_privileges swarm_registry swarm_supervisor swarm_wal
          PkgConfig::absl_strings swarm_tar yaml-cpp::yaml-cpp swarm_warnings)
target_compile_definitions(swarm_ctl PRIVATE SWARM_VERSION="${PROJECT_VERSION}")

add_executable(swarmctl src/main.cpp)
if(NOT SWARM_SANITIZE)
  add_subdirectory(linking)
endif()
target_link_libraries(swarmctl PRIVATE swarm_ctl swarm_core_internal swarm_warnings)
swarm_install_program(swarmctl COMPONENT swarmctl)
if(SWARM_SANITIZE MATCHES "thread")
  target_sources(swarmctl PRIVATE ${CMAKE_SOURCE_DIR}/swarmd/src/tsan_options.cpp)
endif()

swarm_add_test(swarmctl_test LABEL unit
  SOURCES tests/arguments_test.cpp tests/completion_test.cpp tests/compose_test.cpp tests/convergence_test.cpp
          tests/events_test.cpp tests/json_test.cpp tests/logs_test.cpp tests/network_check_test.cpp tests/observer_test.cpp tests/output_test.cpp tests/run_test.cpp
          tests/service_flags_test.cpp tests/volumes_test.cpp tests/words_test.cpp tests/plugins_test.cpp
          tests/described_commands_test.cpp tests/guards_test.cpp tests/local_volumes_test.cpp tests/adapter_test.cpp tests/release_day_test.cpp
          tests/upgrade_order_test.cpp tests/backup_key_test.cpp tests/one_off_job_test.cpp tests/habits_test.cpp
  LINK swarm_ctl swarm_core_internal swarm_spec_fields)

swarm_add_folders(tests/*)

# One suite for each step from Compose files to a running stack.
file(GLOB folders CONFIGURE_DEPENDS tests/stack/*/*.cpp)
list(TRANSFORM folders REPLACE "/[^/]*$" "")
list(REMOVE_DUPLICATES folders)
foreach(folder ${folders})
  cmake_path(GET folder FILENAME step)
  file(GLOB sources ${folder}/*.cpp)
  swarm_add_test(swarmctl_${step}_test LABEL unit SOURCES ${sources}
    LINK swarm_ctl swarm_core_internal swarm_spec_fields swarm_test_registry)
endforeach()
