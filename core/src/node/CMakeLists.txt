# The life of a node, and keeping leader-scope plugins in step with leadership.
target_sources(swarm_core PRIVATE address_wait.cpp addresses.cpp departure.cpp forced_start.cpp guests.cpp
  hand_over.cpp identity.cpp kept_sockets.cpp known_managers.cpp leader_scope.cpp life.cpp listeners.cpp
  log_marker.cpp managing.cpp membership_actions.cpp membership_service.cpp membership_state.cpp
  no_listeners.cpp node.cpp node_addresses.cpp own_gateway.cpp peers_file.cpp refusal_log.cpp
  remotes.cpp removed_nodes.cpp role.cpp safe_mode.cpp)
target_sources(swarm_core PRIVATE given_name.cpp)
target_link_libraries(swarm_core PRIVATE nlohmann_json::nlohmann_json)
swarm_add_test(leader_scope_test LABEL unit TSAN SOURCES tests/leader_scope_test.cpp LINK swarm_core_internal)
swarm_add_test(addresses_test LABEL unit SOURCES tests/addresses_test.cpp LINK swarm_core_internal)
swarm_add_test(remotes_test LABEL unit SOURCES tests/known_managers_test.cpp tests/remotes_test.cpp
  LINK swarm_core_internal)
swarm_add_test(role_test LABEL unit SOURCES tests/role_test.cpp LINK swarm_core_internal)
swarm_add_test(membership_state_test LABEL unit
  SOURCES tests/membership_state_test.cpp tests/node_addresses_test.cpp LINK swarm_core_internal)
swarm_add_test(forced_start_test LABEL unit
  SOURCES tests/departure_test.cpp tests/forced_start_test.cpp LINK swarm_core_internal)
