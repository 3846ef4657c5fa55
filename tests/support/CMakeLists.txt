# What tests of real processes share.
add_library(swarm_test_support STATIC
  src/certificates.cpp src/cut_network.cpp src/guardian.cpp src/ports.cpp src/process.cpp)
target_include_directories(swarm_test_support PUBLIC include)
target_link_libraries(swarm_test_support PUBLIC swarm::core PRIVATE GTest::gtest swarm_warnings)
swarm_add_test(support_test LABEL unit SOURCES tests/support_test.cpp LINK swarm_test_support)

# For programs that hold several suites.
add_library(swarm_shared_main STATIC src/shared_main.cpp)
target_link_libraries(swarm_shared_main PRIVATE GTest::gtest swarm_warnings)

# A real Docker Engine for a test.
add_library(swarm_test_engine STATIC src/docker_engine.cpp)
target_link_libraries(swarm_test_engine
  PUBLIC swarm_test_support swarm_engine_client PRIVATE swarm_core_internal swarm_warnings)

# Real nodes and engines as the members of one cluster.
add_library(swarm_test_cluster STATIC
  src/member.cpp src/queries.cpp src/task_containers.cpp src/test_cluster.cpp)
target_link_libraries(swarm_test_cluster PUBLIC swarm_test_engine PRIVATE GTest::gtest swarm_warnings)

# A deployer in place of the administrator, and another team beside it.
add_library(swarm_test_teams STATIC src/two_teams.cpp)
target_link_libraries(swarm_test_teams
  PUBLIC swarm_test_cluster PRIVATE swarm_test_images GTest::gtest swarm_warnings)

# A real manager for whose cluster a test makes certificates.
add_library(swarm_test_minted STATIC src/minted.cpp)
target_link_libraries(swarm_test_minted
  PUBLIC swarm_test_cluster swarm_pki swarm_core_internal swarm::api PRIVATE swarm_warnings)

# A unit of a manager in memory.
add_library(swarm_test_manager INTERFACE)
target_include_directories(swarm_test_manager INTERFACE include)
target_link_libraries(swarm_test_manager INTERFACE swarm_fakes swarm_core_internal)

# Whether what clients were told is linearizable.
add_library(swarm_test_history STATIC src/history.cpp)
target_include_directories(swarm_test_history PUBLIC include)
target_link_libraries(swarm_test_history PRIVATE swarm_warnings)
swarm_add_test(history_test LABEL unit SOURCES tests/history_test.cpp LINK swarm_test_history)

# An ACME authority of a test's own.
add_library(swarm_test_pebble STATIC src/pebble.cpp)
target_link_libraries(swarm_test_pebble PUBLIC swarm_test_support PRIVATE swarm_warnings)
