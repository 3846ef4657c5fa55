# Consensus between managers through a log in etcd.
swarm_add_protocol(swarm_etcd_api etcd_api)
swarm_add_protocol(swarm_etcd_records etcd_records)
swarm_add_plugin(consensus-etcd
  SOURCES src/client.cpp src/encryption.cpp src/fenced_writer.cpp src/layout.cpp src/local_file.cpp
          src/member_view.cpp src/options.cpp src/reader.cpp src/replica.cpp src/session.cpp
          src/snapshotter.cpp src/state.cpp src/survey.cpp
          src/etcd_consensus.cpp src/leadership.cpp src/membership_service.cpp src/opening.cpp
          src/saved_log.cpp
  LINK swarm_etcd_api swarm_etcd_records swarm_consensus swarm_base)
if(SWARM_TESTS)
  add_subdirectory(tests)
endif()
