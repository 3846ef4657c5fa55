# Real programs, real sockets, real processes.
swarm_add_test(single_manager_test LABEL integration WAITS TIMEOUT 600 SOURCES single_manager_test.cpp
  LINK swarm_test_support)
swarm_with_other_builds(single_manager_test asan tsan release)
swarm_add_test(consensus_switch_test LABEL integration WAITS TIMEOUT 300
  SOURCES consensus_switch_test.cpp LINK swarm_test_support)
# These two keep the processor busy, so they have the machine to themselves.
swarm_add_test(three_managers_test LABEL integration TIMEOUT 600
  SOURCES three_managers_test.cpp LINK swarm_test_support)
swarm_with_other_builds(three_managers_test release)
swarm_add_test(manager_faults_test LABEL integration TIMEOUT 14400
  SOURCES manager_faults_test.cpp manager_group.cpp object_load.cpp
  LINK swarm_test_support swarm_test_history swarm_core_internal)
swarm_add_test(swap_test LABEL integration WAITS TIMEOUT 900 SOURCES swap_test.cpp LINK swarm_test_support)
swarm_add_test(control_socket_test LABEL integration WAITS TIMEOUT 600 SOURCES control_socket_test.cpp
  LINK swarm_test_support swarm_core_internal OpenSSL::SSL)
swarm_add_test(swarmctl_wait_test LABEL integration WAITS TIMEOUT 600
  SOURCES swarmctl_wait_test.cpp terminal.cpp LINK swarm_test_support)
swarm_add_test(docker_client_test LABEL interop WAITS TIMEOUT 600 SOURCES docker_client_test.cpp
  LINK swarm_joined swarm_test_engine)
swarm_add_test(docker_membership_test LABEL integration WAITS TIMEOUT 300
  SOURCES docker_membership_test.cpp LINK swarm_test_support)
swarm_with_other_builds(docker_membership_test asan tsan release)
swarm_add_test(docker_tools_test LABEL integration WAITS TIMEOUT 300 SOURCES docker_tools_test.cpp
  LINK swarm_test_support)
swarm_with_other_builds(docker_tools_test asan tsan release)
swarm_add_test(stacks_test LABEL integration WAITS TIMEOUT 600 SOURCES stacks_test.cpp
  LINK swarm_test_support)
swarm_with_other_builds(stacks_test release)
swarm_add_test(engine_pool_integration_test LABEL interop WAITS TIMEOUT 600
  SOURCES engine_pool_test.cpp LINK swarm_test_engine)
swarm_with_mixed_engines(engine_pool_integration_test)
swarm_add_test(engine_faults_test LABEL interop WAITS TIMEOUT 600
  SOURCES engine_faults_test.cpp LINK swarm_test_engine)
swarm_with_mixed_engines(engine_faults_test)
swarm_add_test(engine_takeover_test LABEL interop WAITS TIMEOUT 600
  SOURCES engine_takeover_test.cpp LINK swarm_test_engine)
swarm_add_test(docker_comparison_test LABEL interop WAITS TIMEOUT 600
  SOURCES docker_comparison_test.cpp LINK swarm_test_engine)
swarm_with_newer_engine(docker_comparison_test)
swarm_add_test(docker_engine_client_test LABEL interop WAITS TIMEOUT 600
  SOURCES docker_engine_client_test.cpp LINK swarm_test_engine)
swarm_add_test(docker_engines_test LABEL interop WAITS TIMEOUT 600 SOURCES docker_engines_test.cpp
  LINK swarm_test_engine)
swarm_with_mixed_engines(docker_engines_test)
swarm_add_test(swarmctl_docker_test LABEL interop WAITS TIMEOUT 900
  SOURCES swarmctl_docker_test.cpp LINK swarm_test_engine)
swarm_add_test(engine_test LABEL integration WAITS TIMEOUT 300 SOURCES engine_test.cpp
  LINK swarm_test_engine)
swarm_with_newer_engine(engine_test)
swarm_add_test(docker_test LABEL integration WAITS TIMEOUT 900 SOURCES docker_test.cpp
  LINK swarm_test_engine)

# Containers of a real engine through the real programs.
add_library(swarm_docker_rig STATIC docker_rig.cpp)
target_link_libraries(swarm_docker_rig PUBLIC swarm_test_engine GTest::gtest PRIVATE swarm_warnings)
swarm_add_test(docker_service_test LABEL integration WAITS TIMEOUT 600 SOURCES docker_service_test.cpp
  LINK swarm_docker_rig)
swarm_with_other_builds(docker_service_test release)
swarm_with_newer_engine(docker_service_test)
swarm_add_test(docker_faults_test LABEL integration WAITS TIMEOUT 600 SOURCES docker_faults_test.cpp
  LINK swarm_docker_rig)
swarm_add_test(delivery_test LABEL integration WAITS TIMEOUT 600 SOURCES delivery_test.cpp
  LINK swarm_docker_rig swarm_fake_engine)

# Managers killed under load; 200 times with SWARM_SOAK.
swarm_add_test(docker_crash_test LABEL integration WAITS TIMEOUT 7200
  SOURCES docker_crash_test.cpp crash_loop.cpp LINK swarm_docker_rig)
swarm_add_test(process_crash_test LABEL integration WAITS TIMEOUT 7200
  SOURCES process_crash_test.cpp crash_loop.cpp LINK swarm_test_support)
swarm_add_test(disk_full_test LABEL integration WAITS TIMEOUT 300 SOURCES disk_full_test.cpp
  LINK swarm_test_support)
swarm_add_test(logs_test LABEL integration WAITS TIMEOUT 600 SOURCES logs_test.cpp
  LINK swarm_test_support swarm_core_internal)
add_library(failing_sync MODULE failing_sync.cpp)
target_link_libraries(failing_sync PRIVATE swarm_warnings ${CMAKE_DL_LIBS})
set_target_properties(failing_sync PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${SWARM_TEST_OUTPUT_DIRECTORY})
swarm_add_test(operator_test LABEL integration WAITS TIMEOUT 600 SOURCES operator_test.cpp
  LINK swarm_test_support)
add_dependencies(operator_test failing_sync)
swarm_add_test(monitoring_test LABEL integration WAITS TIMEOUT 300 SOURCES monitoring_test.cpp
  LINK swarm_test_support swarm_core_internal swarm_http)
# A browser keeps the processor busy too.
swarm_add_test(webview_page_test LABEL integration TIMEOUT 300 SOURCES webview_test.cpp
  LINK swarm_test_support swarm_core_internal swarm_http)

# Nodes of several makes in one cluster.
add_library(swarm_joined STATIC joined.cpp)
target_link_libraries(swarm_joined PUBLIC swarm_test_engine PRIVATE swarm_warnings)
swarm_add_test(engine_hosts_test LABEL interop WAITS TIMEOUT 600 SOURCES engine_hosts_test.cpp
  LINK swarm_joined)
swarm_add_test(engine_join_test LABEL interop WAITS TIMEOUT 900 SOURCES engine_join_test.cpp hello_watcher.cpp
  LINK swarm_joined)
swarm_with_newer_engine(engine_join_test "EngineJoinTest.Serves*:EngineJoinTest.ARemoved*")
add_library(swarm_role_group STATIC role_group.cpp)
target_link_libraries(swarm_role_group PUBLIC swarm_joined PRIVATE swarm_warnings)
swarm_add_test(roles_test LABEL integration WAITS TIMEOUT 900 SOURCES comeback_test.cpp roles_test.cpp
  LINK swarm_role_group)
add_dependencies(roles_test shifted_clock)
swarm_add_test(autolock_test LABEL integration WAITS TIMEOUT 900 SOURCES autolock_test.cpp
  LINK swarm_role_group)
swarm_add_test(engine_roles_test LABEL interop WAITS TIMEOUT 1200 SOURCES engine_roles_test.cpp
  LINK swarm_joined)
swarm_add_test(worker_join_test LABEL interop WAITS TIMEOUT 900 SOURCES worker_join_test.cpp
  LINK swarm_joined)

swarm_add_test(cluster_volumes_test LABEL integration WAITS TIMEOUT 600 SOURCES volumes_test.cpp
  LINK swarm_joined swarm_csi_fake)
swarm_add_test(docker_volumes_test LABEL integration WAITS TIMEOUT 600 SOURCES docker_volumes_test.cpp
  LINK swarm_docker_rig swarm_csi_fake)

add_library(shifted_clock MODULE shifted_clock.cpp)
target_link_libraries(shifted_clock PRIVATE swarm_warnings ${CMAKE_DL_LIBS})
set_target_properties(shifted_clock PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${SWARM_TEST_OUTPUT_DIRECTORY})
# Elections of a group that a real engine comes into and leaves.
swarm_add_test(profile_switch_test LABEL interop WAITS TIMEOUT 1200 SOURCES profile_switch_test.cpp
  LINK swarm_joined)

add_library(swarm_minted STATIC minted.cpp)
target_link_libraries(swarm_minted
  PUBLIC swarm_joined swarm_pki swarm_core_internal swarm::api PRIVATE swarm_warnings)
swarm_add_test(intruder_test LABEL integration WAITS TIMEOUT 600 SOURCES intruder_test.cpp
  LINK swarm_minted)
swarm_add_test(join_errors_test LABEL integration WAITS TIMEOUT 600 SOURCES join_errors_test.cpp
  LINK swarm_minted)
add_dependencies(join_errors_test shifted_clock)
swarm_add_test(external_ca_test LABEL interop WAITS TIMEOUT 600 SOURCES external_ca_test.cpp
  LINK swarm_minted swarm_signing_server)
swarm_add_test(agents_scale_test LABEL integration TIMEOUT 1800 SOURCES agents_scale_test.cpp
  LINK swarm_minted)

# Networks over several engines, and what a manager of Docker's stores for the same.
swarm_add_test(networks_test LABEL integration WAITS TIMEOUT 600 SOURCES networks_test.cpp
  LINK swarm_joined)
swarm_with_other_builds(networks_test release)
swarm_with_debians_kernel(networks_test "*.Sctp*")
swarm_add_test(network_faults_test LABEL interop WAITS TIMEOUT 600 SOURCES network_faults_test.cpp
  LINK swarm_joined)
swarm_add_test(mixed_networks_test LABEL interop WAITS TIMEOUT 600 SOURCES mixed_networks_test.cpp
  LINK swarm_joined)
swarm_with_mixed_engines(mixed_networks_test "-*.Encryption*")
swarm_with_debians_kernel(mixed_networks_test "*.Encryption*")
swarm_add_test(overlay_test LABEL interop WAITS TIMEOUT 900 SOURCES overlay_test.cpp LINK swarm_joined)
swarm_with_mixed_engines(overlay_test)
swarm_add_test(engine_gossip_test LABEL interop WAITS TIMEOUT 300 SOURCES gossip_test.cpp
  LINK swarm_test_engine swarm_gossip_cluster swarm_core_internal)
swarm_add_test(allocation_interop_test LABEL interop WAITS TIMEOUT 600
  SOURCES allocation_interop_test.cpp LINK swarm_joined)
swarm_with_mixed_engines(allocation_interop_test)

# Groups of managers of both makes.
add_library(swarm_mixed_group STATIC mixed_group.cpp)
target_link_libraries(swarm_mixed_group PUBLIC swarm_test_engine PRIVATE swarm_warnings)
swarm_add_test(mixed_managers_test LABEL interop WAITS TIMEOUT 1800 SOURCES mixed_managers_test.cpp
  LINK swarm_mixed_group)
swarm_with_mixed_engines(mixed_managers_test)
swarm_add_test(mixed_services_test LABEL interop WAITS TIMEOUT 900 SOURCES mixed_services_test.cpp
  LINK swarm_mixed_group)
swarm_with_mixed_engines(mixed_services_test)
swarm_add_test(mixed_replacement_test LABEL interop WAITS TIMEOUT 1800
  SOURCES mixed_replacement_test.cpp LINK swarm_mixed_group)
swarm_with_mixed_engines(mixed_replacement_test)
add_library(swarm_raft_folder STATIC raft_folder.cpp)
target_link_libraries(swarm_raft_folder
  PUBLIC swarm_test_support PRIVATE swarm_consensus swarm_pki swarm_core_internal swarm_warnings)
swarm_add_test(takeover_test LABEL interop WAITS TIMEOUT 900 SOURCES takeover_test.cpp
  LINK swarm_mixed_group swarm_raft_folder swarm::api)

# Parts with tests of several files have a folder.
swarm_add_folders(*)
