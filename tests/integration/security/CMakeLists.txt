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

# What is open and what is encrypted. Encryption needs ESP, so those suites run with Debian's kernel.
swarm_add_namespace_test(exposure_test exposure_test.py integration DefaultTest)
swarm_add_namespace_test(encryption_refusal_test exposure_test.py integration RefusalTest)
swarm_add_emulated_namespace_test(encrypted_exposure_test exposure_test.py EncryptedTest)
swarm_add_emulated_namespace_test(encryption_capture_test encryption_test.py CaptureTest)
swarm_add_emulated_namespace_test(encryption_nat_test encryption_test.py NatTest)
swarm_add_emulated_namespace_test(encryption_ipv6_test encryption_test.py Ipv6Test)
swarm_add_emulated_namespace_test(encryption_throughput_test encryption_test.py ThroughputTest)
