# An object library, so that its tests are not dropped when linking.
if(SWARM_TESTS)
  file(GLOB sources CONFIGURE_DEPENDS src/*.cpp)
  add_library(swarm_control_conformance OBJECT ${sources})
  target_include_directories(swarm_control_conformance PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/include)
  target_link_libraries(swarm_control_conformance PUBLIC swarm::core swarm_fakes GTest::gtest GTest::gmock
    PRIVATE swarm_warnings)
endif()
