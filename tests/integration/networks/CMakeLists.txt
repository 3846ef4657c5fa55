# Overlay networks, published ports and names, between real nodes and engines.
swarm_add_test(networks_test LABEL integration WAITS TIMEOUT 900 SOURCES networks_test.cpp
  LINK swarm_test_cluster)
swarm_with_other_builds(networks_test release)
swarm_with_debians_kernel(networks_test "*.Sctp*")
swarm_add_test(network_faults_test LABEL interop WAITS TIMEOUT 600 SOURCES network_faults_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(mixed_networks_test LABEL interop WAITS TIMEOUT 600 SOURCES mixed_networks_test.cpp
  LINK swarm_test_cluster)
swarm_with_mixed_engines(mixed_networks_test "-*.Encryption*")
swarm_with_debians_kernel(mixed_networks_test "*.Encryption*")
swarm_add_test(overlay_test LABEL interop WAITS TIMEOUT 900 SOURCES overlay_test.cpp
  LINK swarm_test_cluster)
swarm_with_mixed_engines(overlay_test)
swarm_add_test(engine_gossip_test LABEL interop WAITS TIMEOUT 300 SOURCES gossip_test.cpp
  LINK swarm_test_engine swarm_gossip_cluster swarm_core_internal)
swarm_add_test(lan_addresses_test LABEL integration WAITS TIMEOUT 600 SOURCES lan_addresses_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(engine_networks_test LABEL interop WAITS TIMEOUT 600 SOURCES engine_networks_test.cpp
  LINK swarm_test_cluster)
swarm_with_newer_engine(engine_networks_test)
# A node beside Debian's ufw and firewalld, which tools/fetch/unpacked fetches.
swarm_add_test(firewalls_test LABEL integration WAITS TIMEOUT 600 SOURCES firewalls_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(task_names_test LABEL integration WAITS TIMEOUT 600 SOURCES task_names_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(compose_networks_test LABEL integration WAITS TIMEOUT 600
  SOURCES compose_networks_test.cpp LINK swarm_test_cluster)
swarm_add_test(network_mtu_test LABEL integration WAITS TIMEOUT 400 SOURCES mtu_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(network_cures_test LABEL integration WAITS TIMEOUT 400 SOURCES cures_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(domain_ports_test LABEL integration WAITS TIMEOUT 400 SOURCES domain_ports_test.cpp
  LINK swarm_test_cluster)
