# What is wrong with a node that still runs: the role through which plugins say it, and the labels.
add_library(swarm_conditions INTERFACE)
target_include_directories(swarm_conditions INTERFACE include)
