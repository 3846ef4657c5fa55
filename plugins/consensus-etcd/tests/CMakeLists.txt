# Real members of etcd, also for the suites in tests/integration.
add_library(swarm_test_etcd STATIC support/etcd_servers.cpp)
target_include_directories(swarm_test_etcd PUBLIC support)
target_link_libraries(swarm_test_etcd PUBLIC swarm_test_support PRIVATE swarm_basics swarm_warnings)

swarm_add_test(consensus_etcd_test LABEL integration WAITS NO_MAIN TIMEOUT 3600
  SOURCES bridge.cpp conformance_test.cpp group_rig.cpp group_test.cpp
  LINK consensus_etcd_lib swarm_consensus_conformance swarm_test_etcd swarm_core_internal)

# swarm_with_other_etcd(<suite>): runs the suite once more with each etcd of tools/fetch/other-etcd.
function(swarm_with_other_etcd suite)
  set(versions newest)
  cmake_host_system_information(RESULT release QUERY DISTRIB_VERSION_CODENAME)
  # Debian 12 has the oldest one installed.
  if(NOT release STREQUAL "bookworm")
    list(APPEND versions oldest)
  endif()
  foreach(version ${versions})
    swarm_add_variant(${suite} ${suite}_${version}_etcd tests/support/own-network "*")
    set_tests_properties(${suite}_${version}_etcd PROPERTIES LABELS "other-etcd;waits")
    set_property(TEST ${suite}_${version}_etcd APPEND PROPERTY ENVIRONMENT SWARM_TEST_ETCD=${version})
  endforeach()
endfunction()
swarm_with_other_etcd(consensus_etcd_test)
swarm_slow_cases(consensus_etcd_test EXCEPT EtcdGroupTest.AStopOrATransferHandsLeadershipOver)
