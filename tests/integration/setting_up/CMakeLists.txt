# Founding and joining a swarm with Docker's client.
swarm_add_test(setting_up_test LABEL integration WAITS TIMEOUT 600 SOURCES setting_up_test.cpp
  LINK swarm_test_cluster)
