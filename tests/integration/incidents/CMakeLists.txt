# What an operator needs when something has gone wrong: `status`, old output, and the history.
swarm_add_namespace_test(status_services_test status_test.py integration ServicesTest)
swarm_add_namespace_test(status_machines_test status_test.py integration MachinesTest)
swarm_add_namespace_test(kept_output_test output_test.py integration OutputTest)
swarm_add_namespace_test(kept_docker_output_test output_test.py integration DockerTest)
swarm_add_namespace_test(lasting_history_test history_test.py integration)
foreach(suite status_machines_test kept_output_test kept_docker_output_test lasting_history_test)
  swarm_with_other_builds(${suite} asan tsan)
endforeach()
