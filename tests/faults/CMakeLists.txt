# The default product under seeded faults.
add_library(slow_sync MODULE slow_sync.cpp)
target_link_libraries(slow_sync PRIVATE swarm_warnings)
set_target_properties(slow_sync PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${SWARM_TEST_OUTPUT_DIRECTORY})

set(run ${CMAKE_CURRENT_SOURCE_DIR}/fault-run ${CMAKE_BINARY_DIR})
# The checks of these steps hold however busy the machine is.
add_test(NAME faults_test COMMAND ${run} --rounds 3 --only new_secret scale update
  reboot_database power_cut crash_without_swarmd)
add_test(NAME all_faults_test COMMAND ${run})
# The timeouts allow for the seeds of SWARM_SOAK.
set_tests_properties(faults_test PROPERTIES LABELS "integration;waits" TIMEOUT 1800 SKIP_RETURN_CODE 77)
set_tests_properties(all_faults_test PROPERTIES LABELS faults TIMEOUT 10800 RUN_SERIAL ON SKIP_RETURN_CODE 77)
