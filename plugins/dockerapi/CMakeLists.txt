swarm_add_plugin(dockerapi
  SOURCES src/answers.cpp src/api.cpp src/broadcast.cpp src/cluster.cpp src/containers.cpp
          src/creation.cpp src/docker_api.cpp src/engine.cpp src/engine_events.cpp src/engines.cpp
          src/engines_info.cpp src/events.cpp src/everywhere.cpp src/filters.cpp src/finder.cpp
          src/guide.cpp src/images.cpp src/json_message.cpp src/logs.cpp src/machine.cpp
          src/manager.cpp src/membership.cpp src/networks.cpp src/nodes.cpp src/order.cpp
          src/payloads.cpp src/placing.cpp src/progress.cpp src/reach.cpp src/reception.cpp
          src/registries.cpp src/request.cpp src/server.cpp src/services.cpp src/shapes.cpp
          src/sites.cpp src/survey.cpp src/system.cpp src/tasks.cpp src/tls_door.cpp src/tunnel.cpp
          src/volumes.cpp src/workers.cpp src/event_lines.cpp
  LINK swarm::api swarm_changes swarm_classic swarm_engine_client swarm_http swarm_pki swarm_registry
       swarm_spec swarm_base OpenSSL::SSL)
target_compile_definitions(dockerapi_lib PRIVATE SWARM_VERSION="${PROJECT_VERSION}")
swarm_compile_apart(dockerapi_lib src/networks.cpp src/tunnel.cpp src/tls_door.cpp src/broadcast.cpp
  src/reach.cpp src/server.cpp)
if(SWARM_TESTS)
  # For tests and fuzzers.
  add_library(dockerapi_rig STATIC tests/api_rig.cpp)
  target_include_directories(dockerapi_rig PUBLIC tests)
  target_link_libraries(dockerapi_rig
    PUBLIC dockerapi_lib swarm_core_internal PRIVATE swarm_fake_engine swarm_warnings)
endif()
swarm_add_test(dockerapi_test LABEL unit TSAN
  SOURCES tests/json_message_test.cpp tests/placing_test.cpp tests/pool_test.cpp
    tests/request_test.cpp tests/server_test.cpp tests/routes_test.cpp
  LINK dockerapi_rig dockerapi_lib swarm_core_internal swarm_fake_engine)
