# swarmctl: a library of commands, so that tests run them in their own process, and the program.
add_library(swarm_ctl STATIC
  src/board.cpp src/client.cpp src/cluster_commands.cpp src/command.cpp src/completion.cpp
  src/compose/map_reader.cpp src/compose/ports.cpp src/compose/project.cpp src/compose/service.cpp
  src/compose/stack.cpp src/compose/variables.cpp
  src/completion_commands.cpp src/convergence.cpp src/display.cpp src/engine_commands.cpp
  src/errors.cpp src/events_command.cpp src/feed.cpp src/filters.cpp
  src/flags.cpp src/info_command.cpp src/ip_ranges.cpp src/join_command.cpp src/json.cpp
  src/list_changes.cpp src/listing.cpp src/log_order.cpp src/logs.cpp
  src/mount_option.cpp src/network_check.cpp src/network_commands.cpp src/node_commands.cpp src/node_summary.cpp
  src/numbers.cpp src/observer.cpp src/pairs.cpp src/resolve.cpp src/root_rotation.cpp src/run.cpp
  src/secret_commands.cpp src/service_commands.cpp src/service_container.cpp
  src/service_flag_specs.cpp src/service_flags.cpp src/service_mounts.cpp src/service_policies.cpp
  src/service_ports.cpp src/service_resources.cpp src/service_summary.cpp src/service_table.cpp src/stack_commands.cpp
  src/stack_deploy.cpp src/table.cpp src/task_commands.cpp src/task_counts.cpp
  src/task_names.cpp src/task_reason.cpp src/task_table.cpp src/terminal_screen.cpp
  src/top_command.cpp src/version_command.cpp src/volume_commands.cpp src/wait.cpp src/watch.cpp
  src/words.cpp src/output.cpp)
target_include_directories(swarm_ctl PUBLIC src)
target_link_libraries(swarm_ctl PUBLIC swarm::core swarm_cfssl swarm_changes swarm_base swarm_pki
  swarm_spec swarm_template
  PRIVATE swarm_core_internal swarm_privileges yaml-cpp swarm_warnings)
target_compile_definitions(swarm_ctl PRIVATE SWARM_VERSION="${PROJECT_VERSION}")
swarm_compile_apart(swarm_ctl src/info_command.cpp src/join_command.cpp src/service_flags.cpp
  src/service_policies.cpp src/service_ports.cpp src/service_resources.cpp src/task_commands.cpp
  src/terminal_screen.cpp src/node_commands.cpp src/service_commands.cpp src/service_mounts.cpp
  src/volume_commands.cpp src/events_command.cpp)
swarm_compile_apart(swarm_ctl src/compose/map_reader.cpp src/compose/ports.cpp
  src/compose/variables.cpp src/stack_commands.cpp src/compose/project.cpp src/compose/stack.cpp)
swarm_compile_apart(swarm_ctl src/stack_deploy.cpp src/feed.cpp src/top_command.cpp
  src/compose/service.cpp)
swarm_compile_apart(swarm_ctl src/board.cpp src/engine_commands.cpp)
swarm_compile_alone(swarm_ctl src/convergence.cpp)
target_sources(swarm_ctl PRIVATE src/membership_commands.cpp)
swarm_compile_alone(swarm_ctl src/membership_commands.cpp)
include(src/image/sources.cmake)

swarm_without_descriptor(swarm_ctl)
swarm_precompile(swarm_ctl)

add_executable(swarmctl src/main.cpp)
target_link_libraries(swarmctl PRIVATE swarm_ctl swarm_core_internal swarm_warnings)
set_target_properties(swarmctl PROPERTIES INSTALL_RPATH "$ORIGIN/../${CMAKE_INSTALL_LIBDIR}")
install(TARGETS swarmctl RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT swarmctl)

swarm_add_test(swarmctl_test LABEL unit
  SOURCES tests/arguments_test.cpp tests/completion_test.cpp tests/compose_test.cpp tests/convergence_test.cpp
          tests/events_test.cpp tests/json_test.cpp tests/logs_test.cpp tests/network_check_test.cpp tests/observer_test.cpp tests/output_test.cpp tests/run_test.cpp
          tests/service_flags_test.cpp tests/volumes_test.cpp tests/words_test.cpp
          tests/guards_test.cpp
  LINK swarm_ctl swarm_core_internal)
