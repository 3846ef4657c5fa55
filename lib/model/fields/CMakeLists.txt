# The fields of the protocol's messages: which are secret, and in which two messages differ.
swarm_add_library(swarm_fields SOURCES src/difference.cpp src/options.cpp src/secret_fields.cpp LINK swarm::api swarm_base)
target_link_libraries(swarm_fields PRIVATE PkgConfig::absl_strings)
swarm_add_test(fields_test LABEL unit SOURCES tests/difference_test.cpp tests/secret_fields_test.cpp
  LINK swarm_fields)
