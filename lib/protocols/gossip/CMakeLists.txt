# A member of the gossip cluster of Docker Engines, and the format of its messages.
swarm_add_protocol(swarm_gossip_protocol networkdb)

swarm_add_library(swarm_gossip_cluster
  SOURCES src/address.cpp src/broadcasts.cpp src/content.cpp src/dead_members.cpp src/finder.cpp src/frame.cpp
          src/inbox.cpp src/lzw.cpp src/machine_prober.cpp src/messages.cpp src/messenger.cpp src/msgpack.cpp
          src/own_tables.cpp src/participant.cpp src/prober.cpp src/push_pull.cpp src/roster.cpp
          src/rounds.cpp src/socket_stream.cpp src/socket_transport.cpp src/states.cpp
          src/suspicion.cpp src/sync.cpp src/tables.cpp
  LINK swarm_gossip_protocol OpenSSL::Crypto Boost::boost)
target_link_libraries(swarm_gossip_cluster PRIVATE swarm_base)
# Names of Asio are short, and its templates would fill the debug information.
swarm_compile_apart(swarm_gossip_cluster src/socket_stream.cpp src/socket_transport.cpp)

# A network in virtual time, for tests of whoever takes part.
add_library(swarm_gossip_fakes STATIC EXCLUDE_FROM_ALL
  tests/simulated_cluster.cpp tests/simulated_network.cpp)
target_include_directories(swarm_gossip_fakes PUBLIC tests)
target_link_libraries(swarm_gossip_fakes PUBLIC swarm_gossip_cluster PRIVATE swarm_warnings)

if(SWARM_TESTS)
  swarm_add_test(gossip_codec_test LABEL unit SOURCES tests/codec_test.cpp LINK swarm_gossip_cluster INCLUDE src)
  swarm_add_test(gossip_participant_test LABEL simulation SOURCES tests/participant_test.cpp tests/machine_prober_test.cpp
    LINK swarm_gossip_fakes)
  swarm_add_test(gossip_fuzz_test LABEL fuzz SOURCES tests/fuzz_test.cpp LINK swarm_gossip_fakes INCLUDE src)
  swarm_add_test(gossip_socket_test LABEL unit TSAN SOURCES tests/socket_test.cpp
    LINK swarm_gossip_cluster swarm_core_internal)
endif()
swarm_long_cases(gossip_participant_test WHOLE *.AllTablesAreEqualSoonAfterTheLastChange *.KeyRotationKillsNoMember)
