swarm_add_plugin(executor-process
  SOURCES src/connecting.cpp src/control_groups.cpp src/groups.cpp src/launch.cpp src/log_reader.cpp
          src/log_records.cpp src/network_files.cpp src/plan.cpp src/process_controller.cpp src/process_core.cpp
          src/process_executor.cpp src/setup.cpp src/setup_identity.cpp src/setup_mounts.cpp
          src/setup_network.cpp src/system.cpp src/task_folder.cpp src/task_network.cpp
          src/watcher.cpp
  LINK swarm_companion swarm_mount_options swarm_privileges)

# Stands between the executor and each process; small, so it links nothing of ours.
add_library(swarm_task_parts STATIC
  helper/command.cpp helper/health.cpp helper/identity.cpp helper/mounts.cpp helper/network_gate.cpp
  helper/output.cpp helper/supervisor.cpp src/groups.cpp src/plan.cpp src/system.cpp)
target_include_directories(swarm_task_parts PUBLIC src helper)
target_link_libraries(swarm_task_parts PRIVATE swarm_warnings)
add_executable(swarm-task helper/swarm_task.cpp)
target_link_libraries(swarm-task PRIVATE swarm_task_parts swarm_warnings)
install(TARGETS swarm-task RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
add_dependencies(swarm_executor_process swarm-task)
if(SWARM_TESTS)
  swarm_add_test(executor_process_conformance_test LABEL conformance TSAN
    SOURCES tests/process_conformance_test.cpp
    LINK executor_process_lib swarm_executor_conformance swarm_core_internal)
  swarm_add_test(executor_process_parts_test LABEL unit
    SOURCES tests/control_groups_test.cpp tests/helper_parts_test.cpp tests/network_files_test.cpp
            tests/setup_test.cpp
    LINK executor_process_lib swarm_core_internal)
  target_sources(executor_process_parts_test PRIVATE helper/health.cpp helper/output.cpp)
  target_include_directories(executor_process_parts_test PRIVATE helper)
  swarm_add_test(executor_process_test LABEL unit TSAN
    SOURCES tests/fields_test.cpp tests/faults_test.cpp tests/health_test.cpp tests/logs_test.cpp
            tests/networks_test.cpp tests/process_executor_test.cpp
    LINK executor_process_descriptor swarm_executor_conformance_rigs swarm_core_internal
         swarm_fakes swarm_test_support)
  # What the executor's own restart in mid-start is proved with: a process that can be killed.
  add_executable(swarm-process-victim tests/victim.cpp)
  target_link_libraries(swarm-process-victim PRIVATE executor_process_lib swarm_core_internal
    swarm_fakes swarm::core swarm_warnings)
  foreach(test executor_process_conformance_test executor_process_test)
    add_dependencies(${test} swarm-task)
  endforeach()
  add_dependencies(executor_process_test swarm-process-victim)
endif()
