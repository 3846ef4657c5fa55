# A node beside Debian's ufw and firewalld, which tools/firewalls fetches.
swarm_add_test(firewalls_test LABEL integration WAITS TIMEOUT 600 SOURCES firewalls_test.cpp
  LINK swarm_joined)
