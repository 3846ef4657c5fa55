# Who may include whom, who may read raw specifications, and who may search the texts of errors.
swarm_add_test(layering_test LABEL unit
  SOURCES layering_test.cpp model_test.cpp plugin_names_test.cpp source_tree.cpp text_searches.cpp LINK re2::re2)

# How the sources look, and what the linters find in the newer ones.
if(SWARM_TESTS)
  add_test(NAME format_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/formatted ${CMAKE_SOURCE_DIR})
  set_tests_properties(format_test PROPERTIES LABELS format TIMEOUT 600)
  add_test(NAME tidy_test COMMAND ${CMAKE_SOURCE_DIR}/tools/tidy)
  set_tests_properties(tidy_test PROPERTIES LABELS lint TIMEOUT 3600 RUN_SERIAL ON
    ENVIRONMENT SWARM_BUILD_DIR=${CMAKE_BINARY_DIR})
  add_test(NAME python_lint_test COMMAND ${CMAKE_SOURCE_DIR}/tools/lint-python)
  add_test(NAME script_lint_test COMMAND ${CMAKE_SOURCE_DIR}/tools/lint-scripts)
  set_tests_properties(python_lint_test script_lint_test PROPERTIES LABELS lint TIMEOUT 600)
  # As tools/packages does it.
  add_test(NAME without_tests_test COMMAND ${CMAKE_COMMAND} -S ${CMAKE_SOURCE_DIR}
    -B ${CMAKE_BINARY_DIR}/without_tests -G Ninja -DCMAKE_BUILD_TYPE=Release -DSWARM_TESTS=OFF)
  set_tests_properties(without_tests_test PROPERTIES LABELS long TIMEOUT 120)
endif()
