# Nodes of `version: 2`, and swarmctl init, join, leave and unlock, through the real programs.
swarm_add_test(membership_test LABEL integration WAITS TIMEOUT 900 SOURCES membership_test.cpp
  LINK swarm_test_support)
