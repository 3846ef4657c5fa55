# The names that tasks resolve, through the real programs.
swarm_add_test(task_names_test LABEL integration WAITS TIMEOUT 600 SOURCES task_names_test.cpp
  LINK swarm_joined)
