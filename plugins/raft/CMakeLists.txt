# Consensus between managers.
add_subdirectory(core)
swarm_add_plugin(raft
  SOURCES src/address_finder.cpp src/applying.cpp src/candidacy_unit.cpp src/cluster_object.cpp src/driver.cpp
          src/election_timing.cpp src/health_check.cpp src/joining.cpp src/leader_watch.cpp
          src/disk_watch.cpp src/leading.cpp src/other_log.cpp
          src/member_disk.cpp src/member_table.cpp src/membership_service.cpp src/options.cpp
          src/peer.cpp src/profile.cpp src/profile_keeper.cpp src/profile_plan.cpp
          src/raft_consensus.cpp src/receiver.cpp src/rpc_transport.cpp src/succession.cpp src/timing_rpc.cpp
          src/timing_unit.cpp src/wire.cpp
  LINK swarm_conditions swarm_consensus swarm_raft_core)
target_link_libraries(raft_lib PRIVATE swarm_basics)
if(SWARM_TESTS)
  add_subdirectory(tests)
endif()
