# Links in the Markdown files, and the pages that list all plugins and all labels.
if(SWARM_TESTS)
  add_test(NAME docs_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/docs_test.py)
  set_tests_properties(docs_test PROPERTIES LABELS unit TIMEOUT 120)
endif()
