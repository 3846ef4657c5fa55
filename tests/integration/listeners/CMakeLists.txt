# Idle connections and the limit on open files, through the real programs.
swarm_add_test(listeners_test LABEL integration WAITS TIMEOUT 300 SOURCES listeners_test.cpp
  LINK swarm_test_support)
