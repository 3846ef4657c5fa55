# Checks of planned writes, which store nothing.
swarm_add_library(swarm_validation SOURCES src/planned_view.cpp src/writes.cpp LINK swarm::core swarm_base)
