swarm_add_test(swarmctl_usage_test LABEL unit SOURCES commands_test.cpp LINK swarm_ctl swarm_core_internal)
if(TARGET swarmctl_usage_test)
  target_include_directories(swarmctl_usage_test PRIVATE ..)
endif()
