# What other plugins share with the node's networks.
swarm_add_library(swarm_attachment SOURCES src/service_names.cpp src/start_gate.cpp LINK swarm::api)
target_link_libraries(swarm_attachment PRIVATE swarm_base)

add_library(swarm_attachment_fakes INTERFACE)
target_include_directories(swarm_attachment_fakes INTERFACE tests)
