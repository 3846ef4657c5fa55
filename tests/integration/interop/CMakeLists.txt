# Swarms whose members are swarmd nodes and stock Docker Engines at once.
swarm_add_test(engine_join_test LABEL interop WAITS TIMEOUT 900
  SOURCES engine_join_test.cpp hello_watcher.cpp LINK swarm_test_cluster)
swarm_with_newer_engine(engine_join_test "EngineJoinTest.Serves*:EngineJoinTest.ARemoved*")
swarm_add_test(engine_roles_test LABEL interop WAITS TIMEOUT 1200 SOURCES engine_roles_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(worker_join_test LABEL interop WAITS TIMEOUT 900 SOURCES worker_join_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(profile_switch_test LABEL interop WAITS TIMEOUT 1200 SOURCES profile_switch_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(allocation_interop_test LABEL interop WAITS TIMEOUT 600 SOURCES allocation_interop_test.cpp
  LINK swarm_test_cluster)
swarm_with_mixed_engines(allocation_interop_test)
swarm_add_test(mixed_managers_test LABEL interop WAITS TIMEOUT 1800 SOURCES mixed_managers_test.cpp
  LINK swarm_test_cluster)
swarm_with_mixed_engines(mixed_managers_test)
swarm_add_test(engine_leadership_test LABEL interop WAITS TIMEOUT 1800 SOURCES engine_leadership_test.cpp
  LINK swarm_test_cluster)
swarm_with_mixed_engines(engine_leadership_test)
swarm_slow_cases(engine_leadership_test EXCEPT *TwoKills *TakesOver*)
swarm_add_test(mixed_services_test LABEL interop WAITS TIMEOUT 900 SOURCES mixed_services_test.cpp
  LINK swarm_test_cluster)
swarm_with_mixed_engines(mixed_services_test)
swarm_add_test(mixed_replacement_test LABEL interop WAITS TIMEOUT 1800 SOURCES mixed_replacement_test.cpp
  LINK swarm_test_cluster)
swarm_with_mixed_engines(mixed_replacement_test)
add_library(swarm_raft_folder STATIC raft_folder.cpp)
target_link_libraries(swarm_raft_folder PUBLIC swarm_test_support
  PRIVATE swarm_base swarm_consensus swarm_pki swarm_core_internal swarm_warnings)
swarm_add_test(takeover_test LABEL interop WAITS TIMEOUT 900 SOURCES takeover_test.cpp
  LINK swarm_test_cluster swarm_raft_folder swarm::api)
swarm_slow_cases(mixed_managers_test EXCEPT *.AnEngineJoinsASingleManagerWhoseLogIsCompacted)
swarm_slow_cases(mixed_replacement_test)
