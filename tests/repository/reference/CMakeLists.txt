# The generated pages of docs/reference agree with the programs. tests/compatibility/frozen builds describe_interfaces.
add_test(NAME reference_pages_test COMMAND ${PROJECT_SOURCE_DIR}/tools/reference --check)
set_tests_properties(reference_pages_test PROPERTIES
  LABELS unit TIMEOUT 300 ENVIRONMENT SWARM_BUILD_DIR=${CMAKE_BINARY_DIR})
