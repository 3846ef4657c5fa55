# What the other nodes of a cluster are, and what they can do.
swarm_add_library(swarm_peers SOURCES src/peers.cpp LINK swarm::api swarm_conditions swarm_model)
