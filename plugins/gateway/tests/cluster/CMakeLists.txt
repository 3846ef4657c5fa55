# Domains with real nodes, HAProxy, and pebble as the authority.
swarm_add_namespace_test(gateway_proxy_test proxy_test.py integration)
swarm_add_namespace_test(gateway_authority_test authority_test.py integration)
swarm_add_namespace_test(gateway_labels_test labels_test.py integration)
swarm_add_namespace_test(gateway_browser_test clients_test.py sites BrowserTest)
swarm_add_namespace_test(gateway_sessions_test clients_test.py sites SessionsTest)
swarm_add_namespace_test(gateway_orders_test orders_test.py sites)
swarm_add_namespace_test(traefik_https_test traefik_https_test.py tools)
# The commands of `swarmctl gateway`, and who gets at the gateway's keys.
swarm_add_test(gateway_commands_test LABEL integration WAITS TIMEOUT 600 SOURCES gateway_commands_test.cpp
  LINK swarm_test_cluster swarm_test_pebble)
swarm_with_other_builds(gateway_labels_test asan tsan)
