swarm_add_plugin(logbroker
  SOURCES src/broker.cpp src/listener.cpp src/log_broker.cpp src/options.cpp src/outlet.cpp
          src/progress.cpp src/publisher.cpp src/publishing.cpp src/selection.cpp
  LINK swarm::api swarm_base swarm_peers swarm_task_output)

swarm_add_test(logbroker_test LABEL unit
  SOURCES tests/broker_test.cpp tests/flow_test.cpp tests/parts_test.cpp
  LINK logbroker_lib swarm_test_manager)
