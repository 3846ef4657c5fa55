# Stacks whose images are built.
swarm_add_test(stack_builds_test LABEL integration WAITS TIMEOUT 600 SOURCES builds_test.cpp
  LINK swarm_test_cluster swarm_test_images)
swarm_add_namespace_test(remote_context_test remote_context_test.py integration)
