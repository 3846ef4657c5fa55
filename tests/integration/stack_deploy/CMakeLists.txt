# swarmctl stack deploy against a node.
swarm_add_test(stack_deploy_test LABEL integration WAITS TIMEOUT 300 SOURCES deploy_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(stack_mounts_test LABEL integration WAITS TIMEOUT 300 SOURCES project_mounts_test.cpp
  LINK swarm_test_cluster swarm_test_images)
