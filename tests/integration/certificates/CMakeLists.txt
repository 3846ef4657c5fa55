# The commands of `swarmctl gateway`, and who gets at the gateway's keys.
swarm_add_test(gateway_commands_test LABEL integration WAITS TIMEOUT 600 SOURCES gateway_commands_test.cpp
  LINK swarm_test_cluster swarm_test_pebble)
