# What it costs to be a member of the gossip cluster of overlay networks.
add_executable(gossip-bench main.cpp)
target_link_libraries(gossip-bench PRIVATE swarm_gossip_fakes swarm_warnings)
