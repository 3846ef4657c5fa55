pkg_check_modules(seccomp REQUIRED IMPORTED_TARGET libseccomp)
swarm_add_plugin(executor-oci
  SOURCES src/container_controller.cpp src/container_setup.cpp src/devices.cpp src/joined_namespaces.cpp src/oci_executor.cpp
          src/runtime_spec.cpp src/seccomp_compiler.cpp src/seccomp_profile.cpp src/seccomp_rules.cpp
          src/apparmor.cpp src/requirements.cpp src/cdi.cpp src/container_keys.cpp src/selinux.cpp
  LINK swarm_images_role swarm_model swarm_privileges swarm_supervisor swarm_base swarm_constraint swarm_machine_check
       PkgConfig::seccomp yaml-cpp::yaml-cpp)

add_executable(swarm-container
  helper/bundle.cpp helper/container_paths.cpp helper/joins.cpp helper/runtime_config.cpp
  helper/relabel.cpp helper/swarm_container.cpp helper/users.cpp helper/volumes.cpp)
target_link_libraries(swarm-container PRIVATE swarm_supervisor_program swarm_pause_record swarm_warnings)
# Loading the C++ library would cost each container a millisecond and private memory.
target_link_options(swarm-container PRIVATE -static-libstdc++ -static-libgcc)
install(TARGETS swarm-container RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
add_dependencies(swarm-container swarm-copy)
add_dependencies(swarm_executor_oci swarm-container)

add_executable(swarm-logs logs/formats.cpp logs/receiver.cpp logs/swarm_logs.cpp)
target_link_libraries(swarm-logs PRIVATE swarm_supervisor_plan OpenSSL::SSL swarm_warnings)
install(TARGETS swarm-logs RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
add_dependencies(swarm-container swarm-logs)

swarm_add_test(executor_oci_test LABEL unit TSAN CASES */ExecutorSuite.*
  SOURCES tests/conformance_test.cpp tests/faults_test.cpp tests/fields_test.cpp tests/mounts_test.cpp
          tests/setup_test.cpp tests/spec_fields_test.cpp tests/confinement_test.cpp tests/container_keys_test.cpp
          helper/relabel.cpp
  LINK executor_oci_lib swarm_executor_conformance swarm_core_internal swarm_fakes
       swarm_supervisor_rig swarm_test_support swarm_spec_fields swarm_volume_client)
swarm_with_debians_kernel(executor_oci_test "DebiansKernel/*")
swarm_add_test(executor_oci_access_test LABEL conformance WAITS CASES */ExecSuite.* */FilesSuite.* */PortsSuite.* */UsageSuite.* SOURCES tests/access_test.cpp
  LINK executor_oci_lib swarm_executor_access_conformance swarm_core_internal swarm_fakes
       swarm_supervisor_rig swarm_test_support)
swarm_add_test(executor_oci_logs_test LABEL integration WAITS SOURCES tests/log_driver_test.cpp
  LINK executor_oci_lib swarm_executor_conformance swarm_core_internal swarm_fakes
       swarm_supervisor_rig swarm_test_support)
if(SWARM_TESTS)
  set_property(TEST executor_oci_test_debians_kernel APPEND PROPERTY ENVIRONMENT SWARM_APPARMOR=1)
  set_property(TEST executor_oci_test_debians_kernel PROPERTY TIMEOUT 1800)
  add_dependencies(executor_oci_logs_test swarm-container)
  add_dependencies(executor_oci_access_test swarm-container)
  add_dependencies(executor_oci_test swarm-container)
endif()
