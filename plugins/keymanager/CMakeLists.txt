swarm_add_plugin(keymanager SOURCES src/key_manager.cpp src/keys.cpp LINK swarm::kit swarm_basics)
swarm_add_test(keymanager_test LABEL unit
  SOURCES tests/key_manager_test.cpp LINK keymanager_lib swarm_fakes)
