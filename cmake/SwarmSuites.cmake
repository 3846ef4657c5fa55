# The programs of this tree's suites, and the targets that the stages of ./test build.

# The stage `memory`. Compilers have differed in the lifetimes of a coroutine's temporaries, and clang's
# sanitizers cannot show what g++ does. The other suites are those of the libraries that these two plugins need anyway.
set(SWARM_MEMORY_SUITES
  dockerapi_test dockerapi_attach_test dockerapi_engines_test dockerapi_membership_test dockerapi_tasks_test
  executor_docker_test executor_docker_conformance_test executor_docker_parts_test
  coroutines_test engine_client_test forwarding_test grpc_wire_test host_test http_test loopback_test registry_test
  runtime_test wal_fuzz_test)

# The stage `arm64` runs these under qemu-user: parsers, images and the log, where the sign of `char`, alignment
# and the libraries' own assembler code matter.
set(SWARM_CROSS_SUITES base_helpers_test basics_test cron_test fuzz_smoke_test image_store_test swarmctl_reader_test
  wal_codec_test wal_fuzz_test wal_log_test)

# swarm_share_program(<suite> <out> SOURCES ... CASES ...): adds the sources to the one test program of this folder,
# and sets <out> to its target. A script with the suite's name runs it without the cases of the other suites.
function(swarm_share_program suite out)
  cmake_parse_arguments(ARG "" "" "SOURCES;CASES" ${ARGN})
  file(RELATIVE_PATH folder ${CMAKE_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  string(MAKE_C_IDENTIFIER ${folder}_suites program)
  if(NOT TARGET ${program})
    add_executable(${program})
    target_link_libraries(${program} PRIVATE swarm_shared_main)
  endif()
  target_sources(${program} PRIVATE ${ARG_SOURCES})
  add_custom_target(${suite})
  add_dependencies(${suite} ${program})

  set(own ${ARG_CASES})
  foreach(source ${ARG_SOURCES})
    cmake_path(ABSOLUTE_PATH source NORMALIZE)
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${CMAKE_SOURCE_DIR})
    list(APPEND own ${source})
  endforeach()
  set_property(TARGET ${program} APPEND PROPERTY SWARM_CASES ${own})
  list(JOIN own , own)
  set(others "$<JOIN:$<LIST:REMOVE_ITEM,$<TARGET_PROPERTY:${program},SWARM_CASES>,${own}>, >")
  file(GENERATE OUTPUT ${SWARM_TEST_OUTPUT_DIRECTORY}/${suite}
    CONTENT "#!/bin/bash -f\nexec \"\$(dirname \"\$0\")/${program}\" \"\$@\" ${others}\n"
    FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
  set(${out} ${program} PARENT_SCOPE)
endfunction()

# swarm_needed_by_unit_suites(<target> ...): programs that the stage `unit` starts, besides those of a node.
function(swarm_needed_by_unit_suites)
  set_property(GLOBAL APPEND PROPERTY SWARM_UNIT_PROGRAMS ${ARGN})
endfunction()

# swarm_long_cases(<suite> [WHOLE <pattern> ...] [SEEDED <pattern> ...]): these cases of a unit suite form the
# suite <suite>_long in the stage `long`. The suite itself leaves out those under WHOLE, and runs those under
# SEEDED with three seeds. So SEEDED names either all cases that read SWARM_RUNS, or none. In the suite's folder.
function(swarm_long_cases suite)
  if(NOT SWARM_TESTS)
    return()
  endif()
  cmake_parse_arguments(ARG "" "" "WHOLE;SEEDED" ${ARGN})
  string(JOIN : all ${ARG_WHOLE} ${ARG_SEEDED})
  get_test_property(${suite} LABELS labels)
  set(through "")
  if(waits IN_LIST labels)
    set(through tests/support/own-network)
  endif()
  swarm_add_variant(${suite} ${suite}_long "${through}" ${all})
  list(TRANSFORM labels REPLACE "^(unit|simulation|conformance|fuzz)$" long)
  set_tests_properties(${suite}_long PROPERTIES LABELS "${labels}")
  if(ARG_WHOLE)
    list(JOIN ARG_WHOLE : whole)
    set_property(TEST ${suite} APPEND PROPERTY ENVIRONMENT GTEST_FILTER=-${whole})
  endif()
  if(ARG_SEEDED)
    set_property(TEST ${suite} APPEND PROPERTY ENVIRONMENT SWARM_RUNS=3)
  endif()
endfunction()

# swarm_slow_cases(<suite> [EXCEPT <pattern> ...]): moves a suite with real programs to the stage `slow`, which CI
# does not run. The cases under EXCEPT stay, and the others form the suite <suite>_slow. In the suite's folder.
function(swarm_slow_cases suite)
  if(NOT SWARM_TESTS)
    return()
  endif()
  cmake_parse_arguments(ARG "" "" "EXCEPT" ${ARGN})
  get_test_property(${suite} LABELS labels)
  list(TRANSFORM labels REPLACE "^(integration|interop)$" slow)
  if(ARG_EXCEPT)
    list(JOIN ARG_EXCEPT : quick)
    swarm_add_variant(${suite} ${suite}_slow tests/support/own-network -${quick})
    set_property(TEST ${suite} APPEND PROPERTY ENVIRONMENT GTEST_FILTER=${quick})
    string(APPEND suite _slow)
  endif()
  set_tests_properties(${suite} PROPERTIES LABELS "${labels}")
endfunction()

# swarm_add_stage_targets(<every target> ...)
function(swarm_add_stage_targets)
  get_property(plugins GLOBAL PROPERTY SWARM_PLUGINS)
  add_custom_target(node_programs)
  add_dependencies(node_programs swarmd swarmctl ${plugins})

  get_property(asan GLOBAL PROPERTY SWARM_ASAN_SUITES)
  get_property(tsan GLOBAL PROPERTY SWARM_TSAN_SUITES)
  set(memory ${SWARM_MEMORY_SUITES})
  set(cross ${SWARM_CROSS_SUITES} swarm-executor-conformance swarm_template_python)
  # Suites with real programs may start or install anything but the suites of the stage `unit`.
  get_property(program GLOBAL PROPERTY SWARM_PROGRAM_SUITES)
  list(APPEND program swarm_template_python)
  get_property(unit GLOBAL PROPERTY SWARM_UNIT_PROGRAMS)
  foreach(target ${ARGN})
    get_target_property(type ${target} TYPE)
    if(type MATCHES "EXECUTABLE|MODULE" AND NOT target IN_LIST unit)
      list(APPEND program ${target})
    endif()
  endforeach()

  foreach(kind asan tsan memory cross program unit)
    add_custom_target(${kind}_suites)
    add_dependencies(${kind}_suites ${${kind}})
  endforeach()
endfunction()
