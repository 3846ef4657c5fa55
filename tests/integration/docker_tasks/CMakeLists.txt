# Tasks of other nodes as containers of a manager.
swarm_add_test(docker_tasks_test LABEL integration WAITS TIMEOUT 600 SOURCES docker_tasks_test.cpp
  LINK swarm_test_cluster swarm_test_images)
