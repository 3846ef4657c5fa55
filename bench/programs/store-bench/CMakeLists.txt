add_executable(store-bench main.cpp)
target_link_libraries(store-bench PRIVATE store_lib swarm_fakes swarm::core swarm_warnings)
