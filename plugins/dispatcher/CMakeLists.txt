swarm_add_plugin(dispatcher
  SOURCES src/assigning.cpp src/assignment_queue.cpp src/assignment_set.cpp src/clones.cpp
          src/dispatcher.cpp src/feed.cpp src/given_up_nodes.cpp src/hub.cpp src/mass_loss.cpp src/options.cpp
          src/reports.cpp src/sessions.cpp src/write_queue.cpp src/name_directory.cpp
          src/silent_machines.cpp
  LINK swarm::api swarm_constraint swarm_peers swarm_model swarm_slots swarm_spec swarm_secret_driver swarm_base swarm_task_wire
       swarm_conditions swarm_restore_record swarm_attachment swarm_network_report)

swarm_add_test(dispatcher_test LABEL unit
  SOURCES tests/session_test.cpp tests/assignments_test.cpp tests/driver_secrets_test.cpp
          tests/refused_writes_test.cpp tests/overload_test.cpp tests/conformance_test.cpp
          tests/machines_test.cpp tests/service_names_test.cpp tests/silent_machines_test.cpp
          tests/encryption_test.cpp
  LINK dispatcher_descriptor swarm_attachment_fakes swarm_dispatcher_conformance swarm_fake_engine swarm_test_support)
