# Placement in the words of the classic Docker Swarm: for tasks of services, and for containers.
swarm_add_library(swarm_classic SOURCES src/expression.cpp src/match.cpp src/wishes.cpp
  LINK swarm::api swarm_base re2::re2)
swarm_add_test(classic_test LABEL unit SOURCES tests/expression_test.cpp LINK swarm_classic)
