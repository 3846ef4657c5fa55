# What the nodes' labels say of the paths between them, and of their encryption.
swarm_add_library(swarm_network_report SOURCES src/encryption.cpp src/report.cpp src/sentences.cpp
  LINK swarm_conditions swarm_peers swarm::api swarm_base swarm_model)
