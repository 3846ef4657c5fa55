# Executors in other languages.
swarm_add_test(external_executor_test LABEL integration WAITS TIMEOUT 900
  SOURCES external_executor_test.cpp LINK swarm_test_cluster)
add_dependencies(external_executor_test swarm-executor-conformance swarm_template_python)
swarm_add_test(external_stack_test LABEL integration WAITS TIMEOUT 600 SOURCES external_stack_test.cpp
  LINK swarm_test_cluster swarm_test_images)
add_dependencies(external_stack_test swarm_template_python)
swarm_slow_cases(external_executor_test EXCEPT *.TasksOutliveTheProgramItsReplacementAndTheNode/*)
swarm_slow_cases(external_stack_test)
