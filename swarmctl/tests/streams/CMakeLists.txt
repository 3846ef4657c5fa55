swarm_add_test(swarmctl_copy_test LABEL unit SOURCES copy_test.cpp
  LINK swarm_ctl swarm_core_internal swarm_test_images swarm_test_support)
