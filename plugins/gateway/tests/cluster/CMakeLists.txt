# Domains with real nodes, HAProxy, uacme, and pebble as the authority.
swarm_add_namespace_test(gateway_proxy_test proxy_test.py integration)
swarm_add_namespace_test(gateway_authority_test authority_test.py integration)
swarm_add_namespace_test(traefik_https_test traefik_https_test.py tools)
# The commands of `swarmctl gateway`, and who gets at the gateway's keys.
swarm_add_test(gateway_commands_test LABEL integration WAITS TIMEOUT 600 SOURCES gateway_commands_test.cpp
  LINK swarm_test_cluster swarm_test_pebble)
