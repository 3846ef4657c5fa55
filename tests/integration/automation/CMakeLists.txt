swarm_add_test(automation_integration_test LABEL integration WAITS TIMEOUT 300
  SOURCES automation_test.cpp LINK swarm_test_support swarm_fake_engine)
