# The way into the audit log for plugins. The tests of plugins/audit cover it.
swarm_add_library(swarm_audit_roles SOURCES src/author.cpp LINK swarm::api)
