swarm_add_plugin(admission-http
  SOURCES src/admission_http.cpp src/leader_filter.cpp src/messages.cpp src/server_queue.cpp
          src/stored_servers.cpp
  LINK swarm_access_roles swarm_admission_servers swarm_base swarm_http swarm_model swarm_pki swarm_registry)
swarm_add_test(admission_http_test LABEL unit SOURCES tests/messages_test.cpp tests/server_queue_test.cpp
  LINK admission_http_lib swarm_fakes)
