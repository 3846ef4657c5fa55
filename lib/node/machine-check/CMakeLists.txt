# The role through which plugins say what a machine lacks, and the probes that they share.
swarm_add_library(swarm_machine_check SOURCES src/ports.cpp src/programs.cpp LINK swarm_basics)
