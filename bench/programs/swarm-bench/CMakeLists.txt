# swarm-bench: what a user can measure, against any socket that speaks the control protocol.
add_executable(swarm-bench containers.cpp load_generator.cpp main.cpp report.cpp target.cpp workloads.cpp)
target_include_directories(swarm-bench PRIVATE .)
target_link_libraries(swarm-bench PRIVATE swarm_core_internal swarm_engine_client swarm_etcd_api swarm_warnings swarm_malloc
  OpenSSL::SSL PkgConfig::nghttp2 Threads::Threads)
swarm_install_program(swarm-bench COMPONENT bench)
