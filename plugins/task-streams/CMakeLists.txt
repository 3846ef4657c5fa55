swarm_add_plugin(task-streams
  SOURCES src/abandoned_runs.cpp src/broker.cpp src/broker_unit.cpp src/checks.cpp
          src/client_call.cpp src/orders.cpp src/relay_call.cpp
  LINK swarm::api swarm_access_roles swarm_base swarm_peers swarm_model swarm_task_link swarm_volume_roles)

swarm_add_test(task_streams_test LABEL unit SOURCES tests/abandoned_runs_test.cpp tests/broker_test.cpp
  LINK task_streams_lib swarm_test_manager)
