# The Docker Engine's HTTP API: any number of engines and calls on one thread.
swarm_add_library(swarm_engine_client
  SOURCES src/address.cpp src/call_state.cpp src/client_core.cpp src/decoders.cpp src/failures.cpp
          src/raw_call.cpp src/reactor.cpp src/request.cpp src/sink.cpp src/transfer_options.cpp
  LINK swarm_http swarm_base)

if(SWARM_TESTS)
  add_library(swarm_fake_engine STATIC tests/fake_engine.cpp)
  target_include_directories(swarm_fake_engine PUBLIC tests)
  target_link_libraries(swarm_fake_engine PUBLIC GTest::gtest PRIVATE swarm_warnings)
  swarm_add_test(engine_client_test LABEL unit TSAN
    SOURCES tests/parts_test.cpp tests/stream_test.cpp tests/unary_test.cpp
    LINK swarm_engine_client swarm_fake_engine swarm_core_internal INCLUDE src)
endif()
