# Who makes a call, and with which rights.
swarm_add_library(swarm_access_roles SOURCES src/checks.cpp src/redaction.cpp LINK swarm::api swarm::kit)
target_link_libraries(swarm_access_roles PRIVATE swarm_base swarm_fields PkgConfig::absl_strings)
