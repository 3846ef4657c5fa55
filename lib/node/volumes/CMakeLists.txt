# The rules and stored records of local volumes, and the interface that executors offer.
add_library(swarm_volume_roles INTERFACE)
target_include_directories(swarm_volume_roles INTERFACE include)
target_link_libraries(swarm_volume_roles INTERFACE swarm::core swarm::api swarm_conditions swarm_model swarm_service_data)

# verdicts.h: for the programs and plugins that show the state of services.
add_library(swarm_volume_verdicts INTERFACE)
target_link_libraries(swarm_volume_verdicts INTERFACE swarm_volume_roles swarm_task_counts)

# pause_record.h, image_files.h and file_list.h alone, for programs without the core.
add_library(swarm_pause_record INTERFACE)
target_include_directories(swarm_pause_record INTERFACE include)

# Which volumes a task has on its node, and the operations on their files.
swarm_add_library(swarm_volume_mounts SOURCES src/file_operation.cpp src/staged_volumes.cpp src/task_mounts.cpp src/writers.cpp
  LINK swarm_volume_roles swarm_basics)

# lenient_writers.h: for local-volumes and the migration of the store.
swarm_add_library(swarm_lenient_writers SOURCES src/lenient_writers.cpp LINK swarm_volume_mounts swarm::kit)

# The files of volumes: for executors.
swarm_add_library(swarm_disk_volumes SOURCES src/disk_volumes.cpp src/helper.cpp src/prober.cpp src/size_cache.cpp
  LINK swarm_volume_mounts swarm_base swarm_task_io)

# copied_files.h: for swarmctl and swarm-volume.
add_library(swarm_copied_files STATIC src/copied_files.cpp)
target_include_directories(swarm_copied_files PUBLIC include)
target_link_libraries(swarm_copied_files PUBLIC swarm_images_role swarm_basics OpenSSL::Crypto PRIVATE swarm_warnings)

add_executable(swarm-volume
  program/checksum.cpp program/database_users.cpp program/delivery.cpp
  program/exchange.cpp program/file_index.cpp program/freezer.cpp program/import.cpp program/measure.cpp program/probe.cpp
  program/snapshot.cpp program/swarm_volume.cpp program/tree_copy.cpp program/tree_writer.cpp program/unpack.cpp)
target_include_directories(swarm-volume PRIVATE include ${PROJECT_SOURCE_DIR}/core/include)
target_link_libraries(swarm-volume PRIVATE swarm_basics swarm_copied_files swarm_tar swarm_warnings)
install(TARGETS swarm-volume RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
add_dependencies(swarm_disk_volumes swarm-volume)

# For the tests of executors.
add_library(swarm_volume_client INTERFACE)
target_include_directories(swarm_volume_client INTERFACE tests)

swarm_add_test(file_operation_test LABEL unit SOURCES tests/file_operation_test.cpp tests/mounts_test.cpp
  LINK swarm_volume_mounts)

if(SWARM_TESTS)
  add_library(short_alarm MODULE tests/short_alarm.cpp)
  target_link_libraries(short_alarm PRIVATE swarm_warnings)
  set_target_properties(short_alarm PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${SWARM_TEST_OUTPUT_DIRECTORY})
  add_test(NAME volume_alarm_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tests/volume_alarm_test.py
    $<TARGET_FILE:swarm-volume> $<TARGET_FILE:short_alarm>)
  set_tests_properties(volume_alarm_test PROPERTIES LABELS "integration;waits" TIMEOUT 180)
  add_test(NAME previous_daemon_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tests/previous_daemon_test.py
    $<TARGET_FILE:swarm-volume>)
  set_tests_properties(previous_daemon_test PROPERTIES LABELS integration TIMEOUT 180)
  add_test(NAME volume_snapshot_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tests/volume_snapshot_test.py
    $<TARGET_FILE:swarm-volume>)
  set_tests_properties(volume_snapshot_test PROPERTIES LABELS "integration;waits" TIMEOUT 300 SKIP_RETURN_CODE 77)
endif()
