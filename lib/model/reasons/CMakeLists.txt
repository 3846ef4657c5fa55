# The reasons that code recognises in the statuses of tasks and nodes.
add_library(swarm_reasons INTERFACE)
target_include_directories(swarm_reasons INTERFACE include)
swarm_add_test(reasons_test LABEL unit SOURCES tests/reasons_test.cpp LINK swarm_reasons)
