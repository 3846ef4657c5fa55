# An object library, so that its tests are not dropped when linking.
if(SWARM_TESTS)
  add_library(swarm_proxy_conformance OBJECT src/route_suite.cpp)
  target_include_directories(swarm_proxy_conformance PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/include)
  target_link_libraries(swarm_proxy_conformance PUBLIC swarm::core swarm_fakes GTest::gtest
    PRIVATE swarm_warnings)
endif()
