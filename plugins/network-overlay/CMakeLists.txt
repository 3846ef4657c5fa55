# Overlay networks on nodes of ours. Each part is a library with tests of its own.
add_subdirectory(dns)
add_subdirectory(links)

# Names: what tasks find each other by, and the server that answers them.
swarm_add_library(network_overlay_names
  SOURCES src/name_forwarder.cpp src/name_listener.cpp src/name_server.cpp src/names.cpp src/shares.cpp
  LINK swarm_dns Boost::boost)
target_include_directories(network_overlay_names PUBLIC src)
target_link_libraries(network_overlay_names PRIVATE swarm_base swarm_links)
swarm_add_test(network_overlay_names_test LABEL unit TSAN
  SOURCES tests/name_forwarding_test.cpp tests/name_server_test.cpp tests/names_test.cpp
  LINK network_overlay_names swarm_core_internal resolv)
# The process that answers the tasks, and swarmd's side of it.
swarm_add_library(network_overlay_name_process
  SOURCES src/name_channel.cpp src/name_messages.cpp src/name_publisher.cpp src/helper_process.cpp
  LINK network_overlay_names network_overlay_records swarm_base swarm_links)
add_executable(swarm-names helper/swarm_names.cpp)
target_link_libraries(swarm-names PRIVATE network_overlay_name_process spdlog::spdlog swarm_warnings)
swarm_install_program(swarm-names)
swarm_add_test(name_publisher_test LABEL integration WAITS SOURCES tests/name_publisher_test.cpp
  LINK network_overlay_switch swarm_core_internal swarm_test_support resolv)
# Which nodes this one reaches.
swarm_add_library(network_overlay_reach
  SOURCES src/icmp_echoes.cpp src/reach.cpp src/host_routes.cpp src/mtu_search.cpp src/port_checks.cpp
          src/syn_probe.cpp src/task_checks.cpp
  LINK swarm_links swarm_network_report)
target_include_directories(network_overlay_reach PUBLIC src)
swarm_add_test(network_overlay_reach_test LABEL unit
  SOURCES tests/reach_test.cpp tests/port_checks_test.cpp tests/task_checks_test.cpp
  LINK network_overlay_reach swarm_core_internal)


# Balancing: rules for virtual IPs and published ports.
swarm_add_library(network_overlay_balancing
  SOURCES src/addresses.cpp src/host_rules.cpp src/ipv6_relay.cpp src/port_keeper.cpp
          src/kernel_options.cpp src/rules_text.cpp src/switch_rules.cpp src/task_rules.cpp
  LINK swarm_attachment swarm_links Boost::boost)
target_include_directories(network_overlay_balancing PUBLIC src)
target_link_libraries(network_overlay_balancing PRIVATE swarm_base swarm_mesh)
swarm_add_test(balancing_rules_test LABEL unit
  SOURCES tests/balancing_rules_test.cpp LINK network_overlay_balancing swarm_test_support)
swarm_add_test(balancing_network_test LABEL integration WAITS TIMEOUT 300
  SOURCES tests/balancing_network_test.cpp tests/nodes.cpp tests/spaces.cpp
  LINK network_overlay_balancing swarm_test_support swarm_core_internal)
swarm_add_test(port_keeper_test LABEL unit TSAN
  SOURCES tests/port_keeper_test.cpp tests/spaces.cpp
  LINK network_overlay_balancing swarm_test_support swarm_core_internal)


# What a switch has on its host, and the host's firewall. The helper program needs both, so they do
# not link the core.
add_library(network_overlay_host STATIC src/firewall_command.cpp src/firewall_plan.cpp
  src/host_firewall.cpp src/ip_forwarding.cpp src/iptables_text.cpp src/switch_traces.cpp)
target_include_directories(network_overlay_host PUBLIC src)
target_link_libraries(network_overlay_host PUBLIC swarm_links_small PRIVATE swarm_warnings)
swarm_add_test(firewall_plan_test LABEL unit SOURCES tests/firewall_plan_test.cpp
  LINK network_overlay_host)

# Switch: the part of the kernel that carries tasks.
swarm_add_library(network_overlay_switch
  SOURCES src/switch.cpp src/switch_calls.cpp src/switch_encryption.cpp
          src/switch_forwarding.cpp src/switch_holder.cpp
          src/switch_network.cpp src/switch_peers.cpp src/switch_plug.cpp src/switch_reuse.cpp src/switch_task.cpp
          src/switch_uplink.cpp src/requirements.cpp src/host_watch.cpp src/stale_flows.cpp
          src/switch_mtu.cpp src/switch_other_networks.cpp src/switch_tunnels.cpp src/tunnel_guard.cpp
  LINK swarm_attachment swarm_links network_overlay_reach network_overlay_balancing network_overlay_host network_overlay_name_process
       swarm_machine_check)
target_include_directories(network_overlay_switch PUBLIC src)

# Holds the switch while swarmd is restarted; small, so it does not link the core.
add_executable(swarm-switch helper/peer_learner.cpp helper/swarm_switch.cpp helper/tunnel_packet.cpp)
target_include_directories(swarm-switch PRIVATE src)
target_link_libraries(swarm-switch PRIVATE network_overlay_host swarm_links swarm_warnings)
target_link_options(swarm-switch PRIVATE -Wl,--as-needed)
# It loads no library of ours, so it gets no RUNPATH.
set_target_properties(swarm-switch PROPERTIES BUILD_WITH_INSTALL_RPATH ON)
install(TARGETS swarm-switch RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
add_dependencies(network_overlay_switch swarm-switch swarm-names)
swarm_add_test(network_overlay_switch_test LABEL integration WAITS
  SOURCES tests/switch_faults_test.cpp tests/switch_hosts.cpp tests/switch_test.cpp
          tests/switch_texts_test.cpp tests/switch_forwarding_test.cpp tests/overlay_unit_test.cpp
  LINK network_overlay_lib swarm_core_internal swarm_test_support spdlog::spdlog)
swarm_with_debians_kernel(network_overlay_switch_test "*.Encrypts*")


# The plugin.
swarm_add_protocol(network_overlay_records records)
swarm_add_plugin(network-overlay
  SOURCES src/exchange.cpp src/members.cpp src/overlay.cpp
          src/overlay_networks.cpp src/overlay_paths.cpp src/overlay_repair.cpp src/overlay_tasks.cpp src/overlay_unit.cpp
          src/peers.cpp src/published_ports.cpp src/records.cpp src/saved_tasks.cpp src/services.cpp
          src/task_plan.cpp src/overlay_address.cpp src/path_monitor.cpp src/subnet_overlaps.cpp
          src/overlay_gaps.cpp src/overlay_names.cpp src/overlay_snapshot.cpp src/overlay_tunnels.cpp src/own_names.cpp
  LINK network_overlay_balancing network_overlay_names network_overlay_reach network_overlay_records
       network_overlay_switch swarm_attachment swarm_base swarm_conditions swarm_gossip_cluster swarm_privileges
       swarm_peers swarm_model swarm_slots swarm_mesh)
swarm_add_test(network_overlay_parts_test LABEL unit
  SOURCES tests/members_test.cpp tests/records_test.cpp tests/services_test.cpp tests/task_plan_test.cpp
          tests/saved_tasks_test.cpp tests/subnet_overlaps_test.cpp tests/tunnel_packet_test.cpp
          helper/tunnel_packet.cpp
  LINK network_overlay_lib swarm_core_internal)
