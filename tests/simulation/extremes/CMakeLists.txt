# Extreme values for every field of a message, for the simulations of nodes and of clusters.
swarm_add_library(swarm_test_extremes SOURCES extremes.cpp)
