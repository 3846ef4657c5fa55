# Images that travel between real nodes, and `swarmctl image`.
if(SWARM_TESTS)
  add_test(NAME image_cluster_test COMMAND ${CMAKE_SOURCE_DIR}/tests/support/own-network
    ${CMAKE_CURRENT_SOURCE_DIR}/image_cluster_test.py)
  set_tests_properties(image_cluster_test PROPERTIES LABELS "integration;waits" TIMEOUT 300
    SKIP_RETURN_CODE 77 ENVIRONMENT "SWARM_BUILD_DIR=${CMAKE_BINARY_DIR}")
endif()
