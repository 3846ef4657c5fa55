swarm_add_plugin(rolemanager SOURCES src/plugin_watch.cpp src/role_manager.cpp LINK swarm::kit swarm_plugin_list)
swarm_add_test(rolemanager_test LABEL unit
  SOURCES tests/role_manager_test.cpp LINK rolemanager_lib swarm_fakes)
