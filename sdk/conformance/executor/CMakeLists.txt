if(TARGET GTest::gtest)
  # What tests of an executor drive it with.
  add_library(swarm_executor_conformance_rigs STATIC src/access_client.cpp src/executor_suite.cpp)
  target_include_directories(swarm_executor_conformance_rigs
    PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/include)
  target_link_libraries(swarm_executor_conformance_rigs PUBLIC swarm::core GTest::gtest
    PRIVATE swarm_warnings)

  # An object library, so that its tests are not dropped when linking.
  add_library(swarm_executor_conformance OBJECT src/controller_suite.cpp)
  target_link_libraries(swarm_executor_conformance PUBLIC swarm_executor_conformance_rigs
    PRIVATE swarm_warnings)

  add_library(swarm_executor_access_conformance OBJECT EXCLUDE_FROM_ALL src/access_suite.cpp)
  target_link_libraries(swarm_executor_access_conformance PUBLIC swarm_executor_conformance_rigs
    PRIVATE swarm_warnings)
endif()
