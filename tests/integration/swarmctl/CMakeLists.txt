# The real swarmctl against a manager of ours and against that of a Docker Engine.
swarm_add_test(swarmctl_wait_test LABEL integration WAITS TIMEOUT 600
  SOURCES swarmctl_wait_test.cpp terminal.cpp LINK swarm_test_cluster)
swarm_add_test(swarmctl_docker_test LABEL interop WAITS TIMEOUT 900 SOURCES swarmctl_docker_test.cpp
  LINK swarm_test_cluster)
swarm_add_namespace_test(laptop_test laptop_test.py integration)
