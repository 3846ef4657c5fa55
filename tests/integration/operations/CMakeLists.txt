# What operators meet: metrics, listeners, watching, and the limits of a machine.
add_library(failing_sync MODULE failing_sync.cpp)
target_link_libraries(failing_sync PRIVATE swarm_warnings ${CMAKE_DL_LIBS})
set_target_properties(failing_sync PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${SWARM_TEST_OUTPUT_DIRECTORY})
swarm_add_test(operator_test LABEL integration WAITS TIMEOUT 600 SOURCES operator_test.cpp
  LINK swarm_test_cluster)
add_dependencies(operator_test failing_sync)
swarm_add_test(monitoring_test LABEL integration WAITS TIMEOUT 300 SOURCES monitoring_test.cpp
  LINK swarm_test_cluster swarm_core_internal swarm_http)
swarm_add_test(listeners_test LABEL integration WAITS TIMEOUT 300 SOURCES listeners_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(watch_client_test LABEL integration WAITS TIMEOUT 300 SOURCES watch_client_test.cpp
  LINK swarm_test_cluster)
