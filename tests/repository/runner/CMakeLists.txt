# The runner behind ./test, on small projects with planted faults.
add_executable(planted_suite planted_suite.cpp)
target_link_libraries(planted_suite PRIVATE GTest::gtest swarm_warnings)
set_target_properties(planted_suite PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${SWARM_TEST_OUTPUT_DIRECTORY})
swarm_needed_by_unit_suites(planted_suite)
add_test(NAME runner_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/runner_test.py)
set_tests_properties(runner_test PROPERTIES LABELS unit TIMEOUT 600
  ENVIRONMENT PLANTED_SUITE=${SWARM_TEST_OUTPUT_DIRECTORY}/planted_suite)
