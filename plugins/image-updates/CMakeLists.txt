swarm_add_plugin(image-updates
  SOURCES src/image_updates.cpp src/options.cpp src/rollout.cpp
  LINK swarm_audit_roles swarm_automation swarm_model swarm_registry swarm_spec)
swarm_add_test(image_updates_test LABEL unit
  SOURCES tests/image_updates_test.cpp tests/rollout_test.cpp
  LINK image_updates_descriptor orchestrator_descriptor swarm_fakes spdlog::spdlog)
