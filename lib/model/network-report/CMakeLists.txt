# What the nodes' labels say of the paths between them.
swarm_add_library(swarm_network_report SOURCES src/report.cpp src/sentences.cpp LINK swarm::api swarm_base)
