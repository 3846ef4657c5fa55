# What it costs to be a member of the gossip cluster of overlay networks.
add_executable(gossip_bench main.cpp)
target_link_libraries(gossip_bench PRIVATE swarm_gossip_fakes swarm_warnings)
