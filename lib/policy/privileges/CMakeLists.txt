# What services may do with their nodes, and which of it needs a permission.
swarm_add_library(swarm_privileges
  SOURCES src/asked.cpp src/grant.cpp src/labels.cpp src/pattern.cpp src/program.cpp src/allowance.cpp
          src/container_keys.cpp src/publish_addresses.cpp src/deployers.cpp src/docker_socket.cpp src/stored_permissions.cpp
  LINK swarm_model)
target_link_libraries(swarm_privileges PRIVATE swarm_conditions swarm_access_roles swarm_basics)
swarm_add_test(privileges_test LABEL unit SOURCES tests/labels_test.cpp tests/grants_test.cpp
  tests/container_keys_test.cpp
  LINK swarm_privileges)
