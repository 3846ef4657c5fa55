# Placement in the words of the classic Docker Swarm: for tasks of services, and for containers.
# Not by pkg-config: gRPC's own search for it would then find nothing.
find_library(SWARM_RE2 re2 REQUIRED)
swarm_add_library(swarm_classic SOURCES src/expression.cpp src/match.cpp src/wishes.cpp
  LINK swarm::api swarm_base ${SWARM_RE2})
swarm_add_test(classic_test LABEL unit SOURCES tests/expression_test.cpp LINK swarm_classic)
