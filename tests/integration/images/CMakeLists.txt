# Images that travel between real nodes, the image store and Docker Engines.
swarm_add_test(image_archives_test LABEL interop WAITS TIMEOUT 300 SOURCES image_archives_test.cpp
  LINK swarm_image_store swarm_test_images swarm_test_registry swarm_test_engine swarm_core_internal)
swarm_with_newer_engine(image_archives_test)
if(SWARM_TESTS)
  add_test(NAME image_cluster_test COMMAND ${CMAKE_SOURCE_DIR}/tests/support/own-network
    ${CMAKE_CURRENT_SOURCE_DIR}/image_cluster_test.py)
  set_tests_properties(image_cluster_test PROPERTIES LABELS "integration;waits" TIMEOUT 300
    SKIP_RETURN_CODE 77 ENVIRONMENT "SWARM_BUILD_DIR=${CMAKE_BINARY_DIR}")
endif()
