# swarmd: arguments and composition only.
add_subdirectory(metrics)
add_executable(swarmd
  src/allocator.cpp src/flags.cpp src/inspect.cpp src/main.cpp src/monitoring.cpp
  src/plugin_finder.cpp src/run.cpp src/service_manager.cpp src/default_executor.cpp)
target_link_libraries(swarmd PRIVATE swarm_core_internal swarm_spec swarm_http_server
  swarm_metrics swarm_base swarm_warnings swarm_malloc Threads::Threads)
target_compile_definitions(swarmd PRIVATE SWARM_VERSION="${PROJECT_VERSION}"
  SWARM_PLUGIN_DIR="${CMAKE_INSTALL_LIBDIR}/swarmd/plugins")
set_target_properties(swarmd PROPERTIES INSTALL_RPATH "$ORIGIN/../${CMAKE_INSTALL_LIBDIR}")
install(TARGETS swarmd RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
if(SWARM_SANITIZE MATCHES "thread")
  target_sources(swarmd PRIVATE src/tsan_options.cpp)
  swarm_compile_alone(swarmd src/tsan_options.cpp)
endif()
if(NOT SWARM_SANITIZE)
  swarm_add_test(heap_test LABEL unit TIMEOUT 60 SOURCES src/allocator.cpp tests/heap_test.cpp
    LINK swarm_malloc)
endif()
