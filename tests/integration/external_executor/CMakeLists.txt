# Executors in other languages.
swarm_add_test(external_executor_test LABEL integration WAITS SOURCES external_executor_test.cpp
  LINK swarm_test_cluster)
add_dependencies(external_executor_test swarm-executor-conformance swarm_template_python)
