# The scheduler with filters of other plugins.
swarm_add_test(placement_plugins_test LABEL simulation SOURCES classic_test.cpp
  LINK scheduler_descriptor placement_classic_descriptor swarm_fakes)
