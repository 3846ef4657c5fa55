# An object library, so that its tests are not dropped when linking.
if(SWARM_TESTS)
  add_library(swarm_network_conformance OBJECT src/namespaces.cpp src/network_suite.cpp
    src/connection_suite.cpp src/finding_suite.cpp)
  target_include_directories(swarm_network_conformance PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/include)
  target_link_libraries(swarm_network_conformance PUBLIC swarm::core GTest::gtest resolv
    PRIVATE swarm_warnings)
endif()
