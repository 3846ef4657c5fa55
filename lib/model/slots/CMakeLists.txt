# How one task of a slot follows another.
swarm_add_library(swarm_slots SOURCES src/awaited_ports.cpp src/sidecars.cpp src/standbys.cpp
  src/stops.cpp
  LINK swarm::api swarm_conditions swarm_mesh swarm_model)
