# The interfaces of the last release, compared with those of this build. See README.md.
add_executable(describe_interfaces describe/audit.cpp describe/configuration.cpp describe/docker_api.cpp
  describe/main.cpp describe/protocol.cpp describe/rights.cpp describe/swarmctl.cpp)
target_link_libraries(describe_interfaces PRIVATE
  access_lib audit_lib dockerapi_lib swarm_core_internal swarm_standard swarm_ctl swarm_fakes swarm_warnings)
set_target_properties(describe_interfaces PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${SWARM_TEST_OUTPUT_DIRECTORY})
swarm_needed_by_unit_suites(describe_interfaces)

set(environment PYTHONDONTWRITEBYTECODE=1 SWARM_BUILD_DIR=${CMAKE_BINARY_DIR})
foreach(kind audit commands compose configuration json protocol rights routes)
  add_test(NAME frozen_${kind}_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/frozen.py check ${kind})
  set_tests_properties(frozen_${kind}_test PROPERTIES LABELS unit TIMEOUT 600 ENVIRONMENT "${environment}")
endforeach()
add_test(NAME frozen_comparison_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/comparison_test.py)
set_tests_properties(frozen_comparison_test PROPERTIES LABELS unit TIMEOUT 60 ENVIRONMENT "${environment}")
