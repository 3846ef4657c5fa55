swarm_add_plugin(autoscaler
  SOURCES src/answers.cpp src/autoscaler.cpp src/decision.cpp src/prometheus.cpp src/scaling.cpp
          src/usage_window.cpp
  LINK swarm_audit_roles swarm_automation swarm_http swarm_base swarm_model swarm_usage_roles)
swarm_add_test(autoscaler_test LABEL unit
  SOURCES tests/answers_test.cpp tests/decision_test.cpp tests/labels_test.cpp tests/scaling_test.cpp
          tests/usage_window_test.cpp
  LINK autoscaler_lib swarm_fakes)
swarm_add_test(autoscaler_server_test LABEL unit TSAN
  SOURCES tests/server_test.cpp
  LINK autoscaler_lib swarm_fake_engine swarm_core_internal)
