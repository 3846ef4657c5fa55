# The commands and files of docs/guide, on real nodes.
if(SWARM_TESTS)
  add_test(NAME guide_pages_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/guide_pages_test.py)
  set_tests_properties(guide_pages_test PROPERTIES LABELS "integration;waits" TIMEOUT 900 SKIP_RETURN_CODE 77
    ENVIRONMENT "SWARM_BUILD_DIR=${CMAKE_BINARY_DIR};PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/support;PYTHONDONTWRITEBYTECODE=1")
  add_test(NAME help_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/help_test.py)
  set_tests_properties(help_test PROPERTIES LABELS unit TIMEOUT 600
    ENVIRONMENT "SWARM_BUILD_DIR=${CMAKE_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
  add_test(NAME help_examples_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/help_examples_test.py)
  set_tests_properties(help_examples_test PROPERTIES LABELS tools TIMEOUT 900 SKIP_RETURN_CODE 77
    ENVIRONMENT "SWARM_BUILD_DIR=${CMAKE_BINARY_DIR};PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/support;PYTHONDONTWRITEBYTECODE=1")
  # That page needs Docker Compose, which tools/fetch/compose fetches.
  add_test(NAME from_compose_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/from_compose_test.py ${CMAKE_BINARY_DIR})
  set_tests_properties(from_compose_test PROPERTIES LABELS tools TIMEOUT 1800 RUN_SERIAL ON SKIP_RETURN_CODE 77
    ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endif()
