# The cases that do not run as a deployer, each with its reason.
set(SWARM_NOT_AS_DEPLOYER
  # Its stacks mount folders and sockets of the node.
  StacksTest.DockerAndSwarmctlDeployTheSameServices
  # The project's folders become folders of the node only through that node's socket.
  StackMountsTest.DataStaysWhereTheFirstDeploymentPutIt
  StackMountsTest.ALiveMountShowsEditsAndADeploymentFollowsAReplacedFile
  # It creates a service outside of any stack.
  StackMountsTest.RemovingWithVolumesDeletesOnlyTheStacksOwn
  # Its service mounts the volumes of two stacks.
  SwarmctlVolumesTest.ADrainTakesAllVolumesOfATaskAlong
  # A deployer could run this one, but it needs a Docker Engine, which costs too much time.
  BadReleasesTest.ADockerEngine*)

# swarm_also_as_deployer(<suite>): registers <suite>_as_deployer, in which the suite's TwoTeams
# (tests/support/include/support/two_teams.h) is at work. In the suite's own folder, before
# swarm_with_other_builds.
function(swarm_also_as_deployer suite)
  list(JOIN SWARM_NOT_AS_DEPLOYER : left_out)
  swarm_add_variant(${suite} ${suite}_as_deployer tests/support/own-network -${left_out})
  set_property(TEST ${suite}_as_deployer APPEND PROPERTY ENVIRONMENT SWARM_TEST_AS_DEPLOYER=1)
endfunction()
