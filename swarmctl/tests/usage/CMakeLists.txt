swarm_add_test(swarmctl_usage_test LABEL unit SOURCES commands_test.cpp LINK swarm_ctl swarm_core_internal INCLUDE ..)
