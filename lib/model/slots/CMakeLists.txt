# How one task of a slot follows another.
swarm_add_library(swarm_slots SOURCES src/standbys.cpp
  LINK swarm::api swarm_project_labels swarm_reasons swarm_service_data)
target_link_libraries(swarm_slots PRIVATE swarm_base)
