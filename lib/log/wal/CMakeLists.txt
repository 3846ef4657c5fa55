# The durable log of consensus plugins: SwarmKit's write-ahead log and snapshot files.
swarm_add_library(swarm_wal
  SOURCES src/cipher.cpp src/fernet.cpp src/log.cpp src/log_open.cpp src/record.cpp
          src/segment.cpp src/snapshot_files.cpp src/storage.cpp src/wire.cpp src/synced_position.cpp
  LINK PkgConfig::sodium OpenSSL::Crypto)
target_link_libraries(swarm_wal PRIVATE swarm_basics)
swarm_add_test(wal_codec_test LABEL unit SOURCES tests/codec_test.cpp LINK swarm_wal swarm_basics)
swarm_add_test(wal_log_test LABEL unit SOURCES tests/log_test.cpp tests/snapshot_test.cpp LINK swarm_wal)
swarm_add_test(wal_crash_test LABEL simulation SOURCES tests/crash_test.cpp LINK swarm_wal)
swarm_add_test(wal_fuzz_test LABEL fuzz SOURCES tests/fuzz_test.cpp LINK swarm_wal)
