# The internal ports of the routing mesh, at which a node's proxy reaches services.
swarm_add_library(swarm_mesh SOURCES src/ports.cpp LINK swarm::api)
