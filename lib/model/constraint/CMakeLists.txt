# A target of its own, because lib/policy/privileges asks it too.
swarm_add_library(swarm_cluster_defaults SOURCES src/defaults.cpp LINK swarm::api)
# Placement constraints: checked by the control API, obeyed by the scheduler and the orchestrators.
swarm_add_library(swarm_constraint
  SOURCES src/address.cpp src/constraint.cpp src/spread.cpp src/needs.cpp src/eligibility.cpp
          src/availability.cpp src/silence.cpp
  LINK swarm::api swarm_basics swarm_cluster_defaults)
target_link_libraries(swarm_constraint PRIVATE swarm_base swarm_domains swarm_privileges)
swarm_add_test(constraint_test LABEL unit SOURCES tests/constraint_test.cpp tests/reasons_test.cpp LINK swarm_constraint)
