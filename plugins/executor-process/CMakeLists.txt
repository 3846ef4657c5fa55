swarm_add_plugin(executor-process
  SOURCES src/process_executor.cpp src/process_setup.cpp
  LINK swarm_supervisor swarm_model swarm_privileges)

add_executable(swarm-task helper/command.cpp helper/identity.cpp helper/mounts.cpp helper/swarm_task.cpp)
target_link_libraries(swarm-task PRIVATE swarm_supervisor_program swarm_warnings)
install(TARGETS swarm-task RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
add_dependencies(swarm-task swarm-copy)
add_dependencies(swarm_executor_process swarm-task)
if(SWARM_TESTS)
  swarm_add_test(executor_process_conformance_test LABEL conformance TSAN CASES */ExecutorSuite.*
    SOURCES tests/process_conformance_test.cpp
    LINK executor_process_lib swarm_executor_conformance swarm_supervisor_rig swarm_core_internal)
  swarm_add_test(executor_process_parts_test LABEL unit
    SOURCES tests/control_groups_test.cpp tests/helper_parts_test.cpp tests/network_files_test.cpp
            tests/setup_test.cpp tests/spec_fields_test.cpp
    LINK executor_process_lib swarm_supervisor_program swarm_core_internal swarm_spec_fields
         swarm_supervisor_rig swarm_test_support)
  swarm_add_test(executor_process_test LABEL unit TSAN
    SOURCES tests/fields_test.cpp tests/faults_test.cpp tests/health_test.cpp tests/late_start_test.cpp
            tests/logs_test.cpp tests/networks_test.cpp tests/process_executor_test.cpp tests/volumes_test.cpp
    LINK executor_process_descriptor swarm_executor_conformance_rigs swarm_core_internal
         swarm_fakes swarm_supervisor_rig swarm_test_support swarm_volume_client)
  swarm_add_test(executor_process_access_test LABEL conformance WAITS CASES */ExecSuite.* */FilesSuite.* */PortsSuite.* */UsageSuite.* SOURCES tests/access_test.cpp
    LINK executor_process_lib swarm_executor_access_conformance swarm_core_internal
         swarm_supervisor_rig swarm_test_support)
  # What the executor's own restart in mid-start is proved with: a process that can be killed.
  add_executable(swarm-process-victim tests/victim.cpp)
  target_link_libraries(swarm-process-victim PRIVATE executor_process_lib swarm_core_internal
    swarm_fakes swarm::core swarm_warnings)
  foreach(test executor_process_access_test executor_process_conformance_test executor_process_test)
    add_dependencies(${test} swarm-task)
  endforeach()
  add_dependencies(executor_process_test swarm-process-victim)
endif()
if(SWARM_TESTS)
  swarm_add_variant(executor_process_test executor_process_test_confined tests/support/without-namespaces
    HealthTest.ATaskThatNeverBecomesHealthyFailsItsStart)
endif()
