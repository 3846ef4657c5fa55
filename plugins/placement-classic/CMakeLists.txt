swarm_add_plugin(placement-classic SOURCES src/judges.cpp LINK swarm_classic)
swarm_add_test(placement_classic_test LABEL unit SOURCES tests/judges_test.cpp
  LINK placement_classic_lib placement_classic_descriptor swarm_fakes
    swarm_placement_conformance)
