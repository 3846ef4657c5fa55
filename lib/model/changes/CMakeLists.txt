# Changes of the store in words.
swarm_add_library(swarm_changes SOURCES src/changes.cpp LINK swarm::api swarm_base)
swarm_add_test(changes_test LABEL unit SOURCES tests/changes_test.cpp LINK swarm_changes)
