# Which nodes suit a task. The control API checks the rules, and the scheduler and the orchestrators obey them.
swarm_add_library(swarm_constraint
  SOURCES src/address.cpp src/constraint.cpp src/spread.cpp src/needs.cpp src/eligibility.cpp src/availability.cpp
  LINK swarm::api swarm_basics swarm_conditions swarm_model)
target_link_libraries(swarm_constraint PRIVATE swarm_base swarm_domains swarm_peers swarm_privileges)
swarm_add_test(constraint_test LABEL unit SOURCES tests/constraint_test.cpp LINK swarm_constraint swarm_peers)
