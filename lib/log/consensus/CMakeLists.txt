# What consensus plugins share: a member's state folder, who is in its group, which proposals are
# taken.
swarm_add_library(swarm_consensus
  SOURCES src/log_range.cpp src/membership.cpp src/opening.cpp src/options.cpp src/proposals.cpp
          src/salvage.cpp src/saved_wal.cpp src/set_aside.cpp
  LINK swarm_basics swarm_wal)
swarm_add_test(consensus_opening_test LABEL unit SOURCES tests/opening_test.cpp LINK swarm_consensus)
