# What other plugins share with the node's networks.
swarm_add_library(swarm_attachment SOURCES src/service_names.cpp src/start_gate.cpp LINK swarm::api)
target_link_libraries(swarm_attachment PRIVATE swarm_base)
