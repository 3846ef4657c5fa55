# Nodes of swarmd alone: founding, joining, roles, faults of managers, and state folders.
swarm_add_test(single_manager_test LABEL integration WAITS TIMEOUT 600 SOURCES single_manager_test.cpp
  LINK swarm_test_cluster)
swarm_with_other_builds(single_manager_test asan tsan release)
swarm_add_test(consensus_switch_test LABEL integration WAITS TIMEOUT 300 SOURCES consensus_switch_test.cpp
  LINK swarm_test_cluster)
# These two keep the processor busy, so they have the machine to themselves.
swarm_add_test(three_managers_test LABEL integration TIMEOUT 600 SOURCES three_managers_test.cpp
  LINK swarm_test_cluster)
swarm_with_other_builds(three_managers_test release)
swarm_add_test(manager_faults_test LABEL integration TIMEOUT 14400
  SOURCES manager_faults_test.cpp
  LINK swarm_test_cluster swarm_test_object_load swarm_core_internal)
swarm_add_test(failover_test LABEL integration WAITS TIMEOUT 900 SOURCES failover_test.cpp
  LINK swarm_test_cluster swarm_test_etcd swarm_core_internal)
swarm_with_other_builds(failover_test asan tsan)
# The clients whose answers are checked for linearizability.
add_library(swarm_test_object_load STATIC object_load.cpp)
target_include_directories(swarm_test_object_load PUBLIC .)
target_link_libraries(swarm_test_object_load PUBLIC swarm_test_history swarm::core PRIVATE swarm_warnings)
swarm_add_test(swap_test LABEL integration WAITS TIMEOUT 900 SOURCES swap_test.cpp LINK swarm_test_cluster)
swarm_add_test(disk_full_test LABEL integration WAITS TIMEOUT 300 SOURCES disk_full_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(roles_test LABEL integration WAITS TIMEOUT 900 SOURCES comeback_test.cpp roles_test.cpp
  LINK swarm_test_cluster)
add_dependencies(roles_test shifted_clock)
add_library(shifted_clock MODULE shifted_clock.cpp)
target_link_libraries(shifted_clock PRIVATE swarm_warnings ${CMAKE_DL_LIBS})
set_target_properties(shifted_clock PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${SWARM_TEST_OUTPUT_DIRECTORY})
swarm_add_test(join_errors_test LABEL integration WAITS TIMEOUT 600 SOURCES join_errors_test.cpp
  LINK swarm_test_minted)
add_dependencies(join_errors_test shifted_clock)
swarm_add_test(agents_scale_test LABEL integration TIMEOUT 1800 SOURCES agents_scale_test.cpp
  LINK swarm_test_minted)
swarm_add_test(membership_test LABEL integration WAITS TIMEOUT 900 SOURCES membership_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(recovery_test LABEL integration WAITS TIMEOUT 600
  SOURCES damaged_state_test.cpp safe_mode_test.cpp token_files_test.cpp
  LINK swarm_test_cluster swarm_base swarm_consensus swarm_pki swarm_core_internal)
swarm_add_test(plugin_lists_test LABEL integration WAITS TIMEOUT 300 SOURCES plugin_lists_test.cpp
  LINK swarm_test_cluster)
swarm_add_namespace_test(dead_machine_test dead_machine_test.py integration)
swarm_add_test(every_method_test LABEL integration WAITS TIMEOUT 600 SOURCES every_method_test.cpp
  LINK swarm_test_cluster swarm_core_internal)
swarm_slow_cases(agents_scale_test)
