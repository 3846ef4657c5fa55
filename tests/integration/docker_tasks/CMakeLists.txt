# Tasks as containers, at their own node and at a manager.
swarm_add_test(docker_tasks_test LABEL integration WAITS TIMEOUT 600 SOURCES docker_tasks_test.cpp
  LINK swarm_test_cluster swarm_test_images)
swarm_add_test(node_agents_test LABEL integration WAITS TIMEOUT 600 SOURCES node_agents_test.cpp
  LINK swarm_test_cluster swarm_test_images)
