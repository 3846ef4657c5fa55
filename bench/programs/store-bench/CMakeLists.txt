add_executable(store_bench main.cpp)
target_link_libraries(store_bench PRIVATE store_lib swarm_fakes swarm::core swarm_warnings)
