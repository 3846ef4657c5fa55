# External certificate authorities that speak CFSSL's protocol.
swarm_add_library(swarm_cfssl SOURCES src/client.cpp src/https.cpp src/messages.cpp src/spec.cpp
  LINK swarm_pki swarm_base swarm::api OpenSSL::SSL)
target_link_libraries(swarm_cfssl PRIVATE swarm_http)
# A program that only reads specifications then loads no libcurl.
swarm_compile_alone(swarm_cfssl src/https.cpp)
if(SWARM_TESTS)
  # An authority in the hands of a test.
  add_library(swarm_signing_server STATIC tests/signing_server.cpp)
  target_include_directories(swarm_signing_server PUBLIC tests)
  target_link_libraries(swarm_signing_server
    PUBLIC swarm_pki swarm::core swarm_base OpenSSL::SSL PRIVATE swarm_warnings)
  swarm_add_test(cfssl_test LABEL unit TSAN
    SOURCES tests/client_test.cpp tests/messages_test.cpp tests/spec_test.cpp
    LINK swarm_cfssl swarm_signing_server swarm_core_internal)
endif()
