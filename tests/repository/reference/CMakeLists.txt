# The generated pages of docs/reference agree with the programs. tests/compatibility/frozen builds describe_interfaces.
add_executable(describe_labels describe_labels.cpp)
target_link_libraries(describe_labels PRIVATE swarm_base swarm_conditions swarm_model swarm_warnings)
set_target_properties(describe_labels PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${SWARM_TEST_OUTPUT_DIRECTORY})
swarm_needed_by_unit_suites(describe_labels)
add_test(NAME reference_pages_test COMMAND ${PROJECT_SOURCE_DIR}/tools/reference --check)
set_tests_properties(reference_pages_test PROPERTIES
  LABELS unit TIMEOUT 300 ENVIRONMENT SWARM_BUILD_DIR=${CMAKE_BINARY_DIR})
