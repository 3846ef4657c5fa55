# State folders of earlier releases, opened by this one.
swarm_add_test(stored_state_test LABEL unit SOURCES stored_state_test.cpp
  LINK raft_lib store_lib ca_lib swarm_mesh swarm_peers swarm_test_support swarm_core_internal)

foreach(version 0.2.0 0.3.0 0.4.0 0.5.0)
  string(REPLACE . _ suite stored_node_${version}_test)
  add_test(NAME ${suite} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/stored_node_test.py ${CMAKE_BINARY_DIR} ${version})
  set_tests_properties(${suite} PROPERTIES LABELS "integration;waits" TIMEOUT 600 SKIP_RETURN_CODE 77
    ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1;PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/package")
endforeach()
