swarm_add_plugin(notify
  PROTOCOL swarmd/v1/notifications.proto
  SOURCES src/alerts.cpp src/message.cpp src/notifier.cpp src/outbox.cpp src/webhook.cpp
  LINK swarm::http swarm::kit PkgConfig::absl_strings)
swarm_add_test(notify_test LABEL unit TIMEOUT 1800
  SOURCES tests/notifier_test.cpp tests/steps_test.cpp tests/texts_test.cpp
  LINK notify_lib swarm_conditions access_descriptor controlapi_descriptor gateway_descriptor orchestrator_descriptor swarm_fakes)
