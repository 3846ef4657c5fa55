swarm_add_plugin(gateway
  SOURCES src/site_feed.cpp
  LINK swarm_base swarm_conditions swarm_constraint swarm_domains)
