swarm_add_plugin(gateway
  SOURCES src/site_feed.cpp
          src/haproxy.cpp src/haproxy_config.cpp src/node_proxy.cpp src/node_units.cpp
          src/site_follower.cpp src/site_loader.cpp
  LINK swarm_base swarm_conditions swarm_constraint swarm_domains swarm_own_tasks swarm_pki)
