# Packet sizes, forwarding and published ports between real nodes, and what the check says of them.
swarm_add_test(network_mtu_test LABEL integration WAITS TIMEOUT 400 SOURCES mtu_test.cpp LINK swarm_joined)
swarm_add_test(network_cures_test LABEL integration WAITS TIMEOUT 400 SOURCES cures_test.cpp LINK swarm_joined)
