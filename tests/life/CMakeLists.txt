add_library(slow_sync MODULE slow_sync.cpp)
target_link_libraries(slow_sync PRIVATE swarm_warnings)
set_target_properties(slow_sync PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${SWARM_TEST_OUTPUT_DIRECTORY})

foreach(part model rules)
  add_test(NAME life_${part}_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${part}_test.py)
  set_tests_properties(life_${part}_test PROPERTIES LABELS unit TIMEOUT 60)
endforeach()

add_test(NAME data_ways_out_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/ways-out ${CMAKE_BINARY_DIR})
set_tests_properties(data_ways_out_test PROPERTIES LABELS "integration;waits" TIMEOUT 1800 SKIP_RETURN_CODE 77)

# life_suite(<name> <labels> [<option> ...] [PLAY <step> ...]). The timeout allows for the seeds of SWARM_SOAK.
function(life_suite name labels)
  cmake_parse_arguments(ARG "" "" PLAY ${ARGN})
  if(ARG_PLAY)
    list(JOIN ARG_PLAY " " steps)
    list(APPEND ARG_UNPARSED_ARGUMENTS --play ${steps})
  endif()
  add_test(NAME ${name}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/life-run ${CMAKE_BINARY_DIR} --no-shrink ${ARG_UNPARSED_ARGUMENTS})
  set(timeout 1800)
  if(labels STREQUAL faults)
    set(timeout 10800)
  endif()
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT ${timeout} SKIP_RETURN_CODE 77)
endfunction()

set(ci "integration;waits")
# What these faults allow does not depend on how busy the machine is.
life_suite(life_test "${ci}" --seeds 1 2 4 --steps 8
  --only move_tag reboot power_cut crash crash_without_swarmd reboot_database)
# A leader change during a release, a reboot after a failed release, and a restart after the tag has moved.
set(releases open_shop move_tag release:never-healthy:stop-first:1:same+await_command+wait:2+kill_swarmd:n1
  release:crash:stop-first:1:same reboot:n1 release:good:start-first:1:flag rollback_shop)
life_suite(life_releases_test "${ci}" --machines m PLAY ${releases})

# One step against each rule for data.
set(data add:a:database:volume add:b:database:image add:c:uploads:prepared deploy:same:prune
  rename_service:a start_first:b new_version deploy:docker:prune boot_without_disk:n2 remove)
life_suite(life_process_test "${ci}" --executor process PLAY ${data})
life_suite(life_docker_test "${ci}" --executor docker PLAY ${data})
# A relative path, with both clients in turn, and newer than a backup.
life_suite(life_two_clients_test "${ci}" PLAY add:a:uploads:project deploy:same:prune backup deploy:docker-new:keep
  new_version deploy:laptop:prune deploy:docker-new:keep rename_data:a deploy:same:prune restore deploy:laptop:prune)
# Only the version that still runs mounts the folder that is deleted.
life_suite(life_deleted_folder_test "${ci}" PLAY add:a:uploads:project deploy:same:prune new_version
  deploy:same:prune deploy:docker-new:keep delete_old_checkouts deploy:same:prune)
life_suite(life_outages_test "${ci}" PLAY open_shop prepare_outages short_silence only_manager_cut_off no_manager:45
  long_silence stopped_worker dead_machine boot_without_manager)

life_suite(life_seeds_test faults --seeds 3 4 5 6 --jobs 2)
# Options, subpaths and constraints lead to other files. A reader and a service without data lose their node.
life_suite(life_mounts_test faults PLAY add:a:database:volume add:b:uploads:volume constrain:b:n1 deploy:same:prune
  subpath:a deploy:same:prune volume_options:a deploy:same:prune rename_service:b constrain:b:n2 deploy:same:prune
  evict:drain evict:power_cut)
life_suite(life_every_fault_test faults --machines mmmw --every-fault)
set_tests_properties(life_every_fault_test PROPERTIES RUN_SERIAL ON)
life_suite(life_docker_releases_test faults --executor docker --machines m PLAY ${releases})
life_suite(life_status_test faults PLAY open_shop lasting_fault:n3:4789 await_calm lasting_fault:n3:7946 await_calm
  lasting_fault:n3:4242 lasting_fault:n3:swarmd await_calm lasting_fault:n2:one-link no_serving_node await_calm)
life_suite(life_downtime_test faults --machines m PLAY open_shop release:never-healthy:stop-first:2:same wait:40
  release:never-healthy:start-first:1:same wait:20 power_cut:n1+wait:9 release:good:stop-first:2:same await_calm)
life_suite(life_second_writers_test faults --machines mw PLAY renamed_image:n2:swarmctl renamed_image:n1:docker
  foreign_container:n1:swarmctl foreign_container:n2:docker open_shop clone_during_outage)
set(passwords open_shop new_password:kill_swarmd:n1:during new_password:reboot:n2:during)
foreach(fault 4242 7946 4789 stop_swarmd pause_swarmd pause_helpers power_cut cut_link stall deaf mute isolate no_space)
  list(APPEND passwords new_password:${fault}:n4:before)
endforeach()
life_suite(life_passwords_test faults --machines mmmw PLAY ${passwords})
life_suite(life_backups_test faults --machines mmm PLAY open_shop keep_backups:shorten:kill_swarmd:n1
  keep_backups:remove:power_cut:n2 keep_backups:leave_out:no_space:n3 keep_backups:foreign_reader:reboot:n1
  keep_backups:remove_with_volumes:cut_link:n2)
life_suite(life_replacements_test faults --machines mmm PLAY open_shop replace_manager:n1:alive replace_manager:n2:dead
  replace_manager:n3:reinstalled)
life_suite(life_rollbacks_test faults --machines m PLAY open_shop rollback_without_secret failure_after_hotfix)
life_suite(life_chat_test faults --machines mmm PLAY open_shop busy_minutes:30)
life_suite(life_races_test faults --machines mmm PLAY open_shop race:1 race:2 race:3 race:4 race:5 race:6)
function(life_sweep victim role machines)
  life_suite(life_outages_of_${victim}_test faults --machines ${machines} PLAY open_shop prepare_outages add_postgresql
    outage:${role}:cut_link:6 outage:${role}:cut_link:45 outage:${role}:stall:6 outage:${role}:stall:45)
endfunction()
foreach(role worker follower leader)
  life_sweep(${role} ${role} mmmw)
endforeach()
life_sweep(only_manager leader mww)
