# The Debian packages, made from this build and used in a Debian where nothing else is: by themselves, and as
# the operator's guide says.
if(SWARM_TESTS)
  add_test(NAME package_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/try-packages ${CMAKE_BINARY_DIR})
  add_test(NAME guide_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/try-guide ${CMAKE_BINARY_DIR})
  set_tests_properties(package_test guide_test PROPERTIES LABELS integration TIMEOUT 900 RUN_SERIAL ON
    SKIP_RETURN_CODE 77)
endif()
