# The version of a cluster's defaults, and the behaviour that depends on it.
swarm_add_library(swarm_defaults SOURCES src/defaults.cpp LINK swarm::api)
