# State folders of earlier releases, opened by this one.
swarm_add_test(stored_state_test LABEL unit SOURCES stored_state_test.cpp
  LINK raft_lib store_lib ca_lib swarm_test_support swarm_core_internal)

add_test(NAME stored_node_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/stored_node_test.py ${CMAKE_BINARY_DIR})
set_tests_properties(stored_node_test PROPERTIES LABELS "integration;waits" TIMEOUT 600 SKIP_RETURN_CODE 77
  ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1;PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/package")
