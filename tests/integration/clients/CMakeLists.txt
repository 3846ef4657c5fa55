# Clients that others wrote get the same results from a node as from a stock Docker Engine.
swarm_add_test(clients_test LABEL interop WAITS TIMEOUT 900 SOURCES clients_test.cpp
  LINK swarm_test_cluster)
if(SWARM_TESTS)
  # Ansible starts Python anew for each task, which takes too long for every run of ./test.
  swarm_add_variant(clients_test clients_test_ansible tests/support/own-network "*Ansible*")
  set_tests_properties(clients_test_ansible PROPERTIES LABELS "tools;waits")
  set_property(TEST clients_test APPEND PROPERTY ENVIRONMENT GTEST_FILTER=-*Ansible*)
endif()
