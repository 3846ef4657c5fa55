# A client for image registries.
swarm_add_library(swarm_registry
  SOURCES src/challenge.cpp src/client.cpp src/description.cpp src/digest.cpp src/login.cpp
          src/reason.cpp src/reference.cpp src/token.cpp src/transport.cpp
  LINK swarm_http swarm_base OpenSSL::Crypto)
if(SWARM_TESTS)
  # A registry in the hands of a test, on loopback.
  add_library(swarm_test_registry STATIC tests/registry_server.cpp)
  target_include_directories(swarm_test_registry PUBLIC tests)
  target_link_libraries(swarm_test_registry
    PUBLIC swarm_registry OpenSSL::SSL PRIVATE swarm_warnings)
  swarm_add_test(registry_test LABEL unit
    SOURCES tests/client_test.cpp tests/https_test.cpp tests/texts_test.cpp
    LINK swarm_registry swarm_test_registry swarm_core_internal)
endif()
