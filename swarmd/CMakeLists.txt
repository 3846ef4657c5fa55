# swarmd: arguments and composition only.
add_subdirectory(metrics)
add_subdirectory(standard)
add_executable(swarmd
  src/allocator.cpp src/flags.cpp src/inspect.cpp src/machine.cpp src/main.cpp src/monitoring.cpp
  src/plugin_finder.cpp src/run.cpp src/service_manager.cpp src/default_executor.cpp src/watchdog.cpp)
target_link_libraries(swarmd PRIVATE swarm_core_internal swarm_spec swarm_http_server
  swarm_machine_check swarm_metrics swarm_standard swarm_base swarm_warnings swarm_malloc Threads::Threads)
target_compile_definitions(swarmd PRIVATE SWARM_VERSION="${PROJECT_VERSION}"
  SWARM_PLUGIN_DIR="${CMAKE_INSTALL_LIBDIR}/swarmd/plugins")
swarm_install_program(swarmd)
if(SWARM_SANITIZE MATCHES "thread")
  target_sources(swarmd PRIVATE src/tsan_options.cpp)
  swarm_compile_alone(swarmd src/tsan_options.cpp)
endif()
if(NOT SWARM_SANITIZE)
  swarm_add_test(heap_test LABEL unit TIMEOUT 60 SOURCES src/allocator.cpp tests/heap_test.cpp
    LINK swarm_malloc)
endif()
if(SWARM_TESTS AND NOT SWARM_SANITIZE)
  add_library(smaller_kernel MODULE tests/smaller_kernel.cpp)
  target_link_libraries(smaller_kernel PRIVATE swarm_warnings)
  set_target_properties(smaller_kernel PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${SWARM_TEST_OUTPUT_DIRECTORY})
  add_test(NAME machine_check_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tests/machine_check_test.py
    $<TARGET_FILE_DIR:swarmd> $<TARGET_FILE:smaller_kernel>)
  set_tests_properties(machine_check_test PROPERTIES LABELS "integration;waits" TIMEOUT 180 SKIP_RETURN_CODE 77)
endif()
