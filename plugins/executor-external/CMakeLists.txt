swarm_add_protocol(swarm_executor_protocol swarm_executor)
install(FILES proto/swarm_executor.proto DESTINATION share/swarmd/proto COMPONENT headers)

swarm_add_plugin(executor-external
  SOURCES src/child.cpp src/external_controller.cpp src/external_executor.cpp src/known_tasks.cpp
          src/log_stream.cpp src/plugins_service.cpp src/program.cpp src/task_message.cpp
          src/exec_stream.cpp src/health_checks.cpp src/kept_mounts.cpp src/providing.cpp
          src/task_resources.cpp
  LINK swarm_executor_protocol swarm_base swarm_model swarm_privileges swarm_supervisor)

# The conformance suite runs in tests/integration/external_executor, through the installed command.
if(SWARM_TESTS)
  swarm_add_test(executor_external_test LABEL unit
    SOURCES tests/faults_test.cpp tests/task_message_test.cpp
    LINK executor_external_descriptor swarm_program_rig swarm_spec_fields swarm_test_support)
  add_dependencies(executor_external_test swarm_template_python)
endif()
