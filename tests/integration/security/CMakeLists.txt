# Who is let in, and where keys and tokens stay.
swarm_add_test(control_socket_test LABEL integration WAITS TIMEOUT 600 SOURCES control_socket_test.cpp
  LINK swarm_test_cluster swarm_core_internal OpenSSL::SSL)
swarm_add_test(autolock_test LABEL integration WAITS TIMEOUT 900 SOURCES autolock_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(intruder_test LABEL integration WAITS TIMEOUT 600 SOURCES intruder_test.cpp
  LINK swarm_test_minted)
swarm_add_test(external_ca_test LABEL interop WAITS TIMEOUT 600 SOURCES external_ca_test.cpp
  LINK swarm_test_minted swarm_signing_server)
swarm_add_test(credentials_test LABEL integration WAITS TIMEOUT 300 SOURCES credentials_test.cpp
  LINK swarm_test_cluster)
