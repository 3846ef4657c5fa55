# Sources of this folder: target_sources(swarm_core PRIVATE ...)
target_sources(swarm_core PRIVATE
  call.cpp deadlines.cpp grpc_wire.cpp long_list.cpp mailbox.cpp request_head.cpp server.cpp
  session.cpp)

swarm_add_test(grpc_wire_test LABEL unit SOURCES tests/grpc_wire_test.cpp LINK swarm_core_internal)
swarm_add_test(http2_peers_test LABEL integration TSAN SOURCES tests/peers_test.cpp
  LINK swarm_core_internal swarm_test_pki spdlog::spdlog PkgConfig::nghttp2 INCLUDE ../rpc/tests)
