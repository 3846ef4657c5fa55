swarm_add_plugin(notify
  SOURCES src/alerts.cpp src/message.cpp src/notifier.cpp src/outbox.cpp src/stored_receivers.cpp
          src/survey.cpp src/webhook.cpp
  LINK swarm_access_roles swarm_base swarm_conditions swarm_domains swarm_http swarm_pki swarm_task_counts
       PkgConfig::absl_strings)
swarm_add_test(notify_test LABEL unit
  SOURCES tests/notifier_test.cpp tests/steps_test.cpp tests/texts_test.cpp
  LINK notify_lib orchestrator_descriptor swarm_fakes)
