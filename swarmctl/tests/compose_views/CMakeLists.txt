swarm_add_test(swarmctl_compose_views_test LABEL unit SOURCES config_test.cpp containers_test.cpp
  LINK swarm_ctl swarm_conditions swarm_core_internal)
