# Plugins for storage that speak the Container Storage Interface.
swarm_add_protocol(swarm_csi_protocol csi)

swarm_add_library(swarm_csi
  SOURCES src/abilities.cpp src/messages.cpp src/plugin.cpp src/retrier.cpp
  LINK swarm_csi_protocol swarm::api)
target_link_libraries(swarm_csi PRIVATE swarm_base)

if(SWARM_TESTS)
  # A plugin in the hands of a test: in memory, or on a socket.
  add_library(swarm_csi_fake STATIC tests/fake_storage.cpp tests/storage_server.cpp)
  target_include_directories(swarm_csi_fake PUBLIC tests)
  target_link_libraries(swarm_csi_fake PUBLIC swarm_csi swarm::core PRIVATE gRPC::grpc++ swarm_warnings)
  swarm_add_test(csi_test LABEL unit
    SOURCES tests/plugin_test.cpp tests/messages_test.cpp tests/retrier_test.cpp
    LINK swarm_csi swarm_csi_fake swarm_core_internal)
endif()
