# swarmctl stack deploy against a node.
swarm_add_test(stack_deploy_test LABEL integration WAITS TIMEOUT 300 SOURCES deploy_test.cpp
  LINK swarm_test_teams)
swarm_also_as_deployer(stack_deploy_test)
swarm_add_test(stack_mounts_test LABEL integration WAITS TIMEOUT 900 SOURCES project_mounts_test.cpp
  LINK swarm_test_teams swarm_test_images)
swarm_also_as_deployer(stack_mounts_test)
