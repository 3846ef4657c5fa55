# Domains with real nodes, HAProxy, uacme, and pebble as the authority.
swarm_add_namespace_test(gateway_proxy_test proxy_test.py integration)
swarm_add_namespace_test(gateway_authority_test authority_test.py integration)
swarm_add_namespace_test(traefik_https_test traefik_https_test.py tools)
