# The label swarm.domain, and the labels that protect a domain.
swarm_add_library(swarm_domains SOURCES src/label.cpp src/protection.cpp LINK swarm::api)
target_link_libraries(swarm_domains PRIVATE swarm_basics swarm_model)
swarm_add_test(domains_label_test LABEL unit SOURCES tests/label_test.cpp tests/protection_test.cpp
  LINK swarm_basics swarm_domains)
