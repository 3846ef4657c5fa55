swarm_add_plugin(gossip
  SOURCES src/absent_workers.cpp src/dialer.cpp src/introducer.cpp src/introduction.cpp
  LINK swarm_backup_file swarm_basics swarm_constraint swarm_peers swarm_gossip_cluster)
swarm_add_test(gossip_test LABEL unit SOURCES tests/dialer_test.cpp tests/introducer_test.cpp
  LINK gossip_lib swarm_fakes swarm_core_internal)
