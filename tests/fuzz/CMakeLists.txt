# Every parser that reads from outside, on seeded mutations of good input. With -DSWARM_FUZZERS=ON
# (clang) the same functions are also libFuzzer targets.
add_library(swarm_fuzz_compose STATIC compose_file.cpp)
target_link_libraries(swarm_fuzz_compose PRIVATE swarm_ctl swarm_core_internal swarm_warnings)
add_library(swarm_fuzz_dockerapi STATIC docker_request.cpp docker_api.cpp)
target_link_libraries(swarm_fuzz_dockerapi PRIVATE dockerapi_rig swarm_warnings)
add_library(swarm_fuzz_images STATIC image_document.cpp)
target_include_directories(swarm_fuzz_images PRIVATE ${CMAKE_SOURCE_DIR}/lib/node/images/src)
target_link_libraries(swarm_fuzz_images PRIVATE swarm_image_store swarm_warnings)
add_library(swarm_fuzz_cdi STATIC cdi_file.cpp)
target_link_libraries(swarm_fuzz_cdi PRIVATE executor_oci_lib swarm_warnings)
add_library(swarm_fuzz_streams STATIC task_streams.cpp)
target_link_libraries(swarm_fuzz_streams PRIVATE swarm_ctl swarm_supervisor swarm_engine_client
  swarm_test_images swarm_test_support swarm_warnings)
add_library(swarm_fuzz_parsers STATIC http2_input.cpp parsers.cpp)
target_link_libraries(swarm_fuzz_parsers PUBLIC swarm_core_internal swarm_standard swarm_pki swarm_constraint swarm_cron swarm_domains
  swarm_template swarm_base swarm_spec swarm_privileges swarm_registry autoscaler_lib executor_docker_lib swarm_gossip_cluster swarm_classic PRIVATE PkgConfig::nghttp2 swarm_fuzz_compose swarm_fuzz_dockerapi
  swarm_fuzz_cdi swarm_fuzz_images swarm_fuzz_streams swarm_task_wire swarm_warnings)
swarm_add_test(fuzz_smoke_test LABEL fuzz SOURCES fuzz_smoke_test.cpp LINK swarm_fuzz_parsers)
if(SWARM_FUZZERS)
  add_custom_target(fuzzer_suites)
  # These have much code behind them, and each input goes through sockets.
  set(long_fuzzers docker_route engine_answer)
  foreach(parser ${long_fuzzers} yaml pem key_file token constraint wishes cron prometheus template generic message engine container_log
      gossip http2 domain privileges registry compose docker_request image supervisor raw_call copy_archive mounts cdi)
    add_executable(fuzz_${parser} fuzzer.cpp)
    target_compile_definitions(fuzz_${parser} PRIVATE SWARM_FUZZ_PARSER="${parser}")
    target_link_libraries(fuzz_${parser} PRIVATE swarm_fuzz_parsers -fsanitize=fuzzer)
    add_dependencies(fuzzer_suites fuzz_${parser})
    set(seconds 20)
    if(parser IN_LIST long_fuzzers)
      set(seconds 120)
    endif()
    add_test(NAME fuzz_${parser} COMMAND fuzz_${parser} -max_total_time=${seconds} -timeout=100)
    set_tests_properties(fuzz_${parser} PROPERTIES LABELS fuzzer TIMEOUT 300)
  endforeach()
endif()
