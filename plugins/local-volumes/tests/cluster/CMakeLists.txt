# The commands of `swarmctl volume`, with real nodes.
swarm_add_test(swarmctl_volumes_test LABEL integration WAITS TIMEOUT 600
  SOURCES swarmctl_volumes_test.cpp LINK swarm_test_teams swarm_test_images)
swarm_also_as_deployer(swarmctl_volumes_test)
swarm_with_other_builds(swarmctl_volumes_test asan tsan)
