swarm_add_plugin(network-cni
  SOURCES src/attachment.cpp src/cabling.cpp src/cni_networks.cpp src/configuration.cpp
          src/ports.cpp src/programs.cpp
  LINK swarm::api swarm_privileges swarm_base)

swarm_add_test(network_cni_test LABEL unit
  SOURCES tests/attachment_test.cpp tests/cabling_test.cpp tests/configuration_test.cpp
  LINK network_cni_lib swarm_core_internal swarm_test_support)
swarm_add_test(network_cni_fuzz_test LABEL fuzz SOURCES tests/fuzz_test.cpp LINK network_cni_lib)
# With Debian's containernetworking-plugins.
swarm_add_test(network_cni_conformance_test LABEL conformance CASES */NetworkSuite.*
  SOURCES tests/cni_conformance_test.cpp
  LINK network_cni_lib swarm_network_conformance swarm_core_internal)
