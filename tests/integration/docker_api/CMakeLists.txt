# Docker's clients and tools against a node.
swarm_add_test(docker_client_test LABEL interop WAITS TIMEOUT 600 SOURCES docker_client_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(docker_membership_test LABEL integration WAITS TIMEOUT 300
  SOURCES docker_membership_test.cpp LINK swarm_test_cluster)
swarm_with_other_builds(docker_membership_test asan tsan release)
swarm_add_test(docker_tools_test LABEL integration WAITS TIMEOUT 300 SOURCES docker_tools_test.cpp
  LINK swarm_test_cluster)
swarm_with_other_builds(docker_tools_test asan tsan release)
swarm_add_test(stacks_test LABEL integration WAITS TIMEOUT 600 SOURCES stacks_test.cpp
  LINK swarm_test_teams)
swarm_also_as_deployer(stacks_test)
swarm_with_other_builds(stacks_test release)
swarm_add_test(docker_comparison_test LABEL interop WAITS TIMEOUT 600 SOURCES docker_comparison_test.cpp
  LINK swarm_test_cluster)
swarm_with_newer_engine(docker_comparison_test)
swarm_add_test(docker_engine_client_test LABEL interop WAITS TIMEOUT 600
  SOURCES docker_engine_client_test.cpp LINK swarm_test_cluster)
