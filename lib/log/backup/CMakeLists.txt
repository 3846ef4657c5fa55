# The file that holds a backup of a cluster.
swarm_add_library(swarm_backup_file SOURCES src/backup_file.cpp LINK swarm::api)
target_link_libraries(swarm_backup_file PRIVATE PkgConfig::sodium swarm_basics)
swarm_add_test(backup_file_test LABEL unit SOURCES tests/backup_file_test.cpp LINK swarm_backup_file)

# restore_record.h and records.h alone, which need no libsodium.
add_library(swarm_restore_record INTERFACE)
target_include_directories(swarm_restore_record INTERFACE include)
