swarm_add_test(store_durability_test LABEL simulation TIMEOUT 1800
  SOURCES durability_run.cpp history.cpp store_durability_test.cpp
  LINK store_lib raft_lib swarm_fakes)
swarm_long_cases(store_durability_test SEEDED *.NothingAcknowledgedIsLostAndNothingIsHalfThere)
