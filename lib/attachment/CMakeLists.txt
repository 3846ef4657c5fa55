# Connecting the containers of an engine to the node's networks.
swarm_add_library(swarm_attachment SOURCES src/start_gate.cpp LINK swarm::api)
target_link_libraries(swarm_attachment PRIVATE swarm_base)
