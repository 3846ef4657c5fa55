# Commands, files and ports of tasks on other nodes.
swarm_add_test(task_streams_integration_test LABEL interop WAITS TIMEOUT 900
  SOURCES task_streams_test.cpp LINK swarm_test_cluster swarm_test_images)
swarm_add_namespace_test(one_off_test one_off_test.py interop)
swarm_add_namespace_test(compose_run_test compose_run_test.py interop)
