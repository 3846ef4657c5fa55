# Real members of etcd, also for the suites in tests/integration.
add_library(swarm_test_etcd STATIC support/etcd_servers.cpp)
target_include_directories(swarm_test_etcd PUBLIC support)
target_link_libraries(swarm_test_etcd PUBLIC swarm_test_support PRIVATE swarm_basics swarm_warnings)

swarm_add_test(consensus_etcd_test LABEL integration WAITS NO_MAIN TIMEOUT 3600
  SOURCES bridge.cpp conformance_test.cpp group_rig.cpp group_test.cpp
  LINK consensus_etcd_lib swarm_consensus_conformance swarm_test_etcd swarm_core_internal)
