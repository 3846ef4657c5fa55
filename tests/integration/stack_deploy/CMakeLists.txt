# swarmctl stack deploy against a node.
swarm_add_test(stack_deploy_test LABEL integration WAITS TIMEOUT 300 SOURCES deploy_test.cpp
  LINK swarm_test_cluster)
