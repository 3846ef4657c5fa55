# Sources of this folder: target_sources(swarm_core PRIVATE ...)
target_sources(swarm_core PRIVATE
  authorize.cpp call_meter.cpp call_state.cpp call_target.cpp filter_chain.cpp
  forwarding/forwarder.cpp forwarding/leader_calls.cpp
  forwarding/rules.cpp forwarding/stream_bridge.cpp
  grpc_channel.cpp grpc_client.cpp grpc_threads.cpp
  loopback.cpp loopback_stream.cpp method_table.cpp
  network.cpp payload.cpp command_service.cpp read_barrier.cpp router.cpp server.cpp)

swarm_add_test(router_test LABEL unit TSAN
  SOURCES tests/router_test.cpp tests/authorize_test.cpp LINK swarm_core_internal)
swarm_add_test(forwarding_test LABEL unit TSAN
  SOURCES tests/forwarder_test.cpp tests/leader_calls_test.cpp LINK swarm_core_internal)
swarm_add_test(loopback_test LABEL unit TSAN
  SOURCES tests/loopback_test.cpp LINK swarm_core_internal)
swarm_add_test(rpc_calls_test LABEL integration TSAN
  SOURCES tests/calls_test.cpp tests/causes_test.cpp tests/child_signals_test.cpp
  LINK swarm_core_internal swarm_test_pki spdlog::spdlog)
swarm_add_test(rpc_connections_test LABEL integration TSAN
  SOURCES tests/connections_test.cpp LINK swarm_core_internal swarm_test_pki spdlog::spdlog)
