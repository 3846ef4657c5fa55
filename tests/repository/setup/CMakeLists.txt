# The packages that tools/setup chooses on different systems.
if(SWARM_TESTS)
  add_test(NAME tools_setup_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tools_setup_test.py)
  set_tests_properties(tools_setup_test PROPERTIES LABELS unit TIMEOUT 120)
endif()
