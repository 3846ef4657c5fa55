# How one task of a slot follows another.
swarm_add_library(swarm_slots SOURCES src/sidecars.cpp src/standbys.cpp
  LINK swarm::api swarm_conditions swarm_model)
