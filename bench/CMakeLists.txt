# swarm-bench: what a user can measure, against any socket that speaks the control protocol.
add_executable(swarm-bench src/containers.cpp src/load_generator.cpp src/main.cpp src/report.cpp src/target.cpp src/workloads.cpp)
target_include_directories(swarm-bench PRIVATE src)
target_link_libraries(swarm-bench PRIVATE swarm_core_internal swarm_engine_client swarm_etcd_api swarm_warnings swarm_malloc
  OpenSSL::SSL PkgConfig::nghttp2 Threads::Threads)
swarm_install_program(swarm-bench COMPONENT bench)
add_subdirectory(store_bench)
add_subdirectory(scale_bench)
add_subdirectory(gossip_bench)
add_subdirectory(waiting)
add_subdirectory(requests)
add_subdirectory(usage_bench)
add_subdirectory(million_bench)
