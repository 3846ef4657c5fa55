swarm_add_plugin(rebalancer
  SOURCES src/move.cpp src/policy.cpp src/rebalancer.cpp src/spread.cpp
  LINK swarm_automation swarm_base swarm_conditions swarm_constraint swarm_model swarm_slots)
swarm_add_test(rebalancer_test LABEL unit
  SOURCES tests/policy_test.cpp tests/spread_test.cpp
  LINK rebalancer_lib swarm_fakes)
