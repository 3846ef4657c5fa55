# How one task of a slot follows another.
swarm_add_library(swarm_slots SOURCES src/standbys.cpp LINK swarm::api swarm_reasons)
target_link_libraries(swarm_slots PRIVATE swarm_base)
