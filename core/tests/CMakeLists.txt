# The interface that plugins are built against does not change unnoticed.
swarm_add_test(abi_test LABEL unit SOURCES abi_test.cpp)
swarm_add_test(simulation_library_test LABEL loader WAITS SOURCES simulation_library_test.cpp LINK swarm_basics)
if(SWARM_TESTS)
  add_test(NAME runpath_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/runpath_test.py)
  set_tests_properties(runpath_test PROPERTIES LABELS "loader;waits" TIMEOUT 120
    ENVIRONMENT SWARM_BUILD_DIR=${CMAKE_BINARY_DIR})
endif()
