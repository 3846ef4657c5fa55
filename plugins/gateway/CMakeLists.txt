swarm_add_library(gateway_haproxy SOURCES src/haproxy.cpp src/haproxy_config.cpp src/site_loader.cpp
  src/listeners.cpp src/site_map.cpp src/start_files.cpp
  LINK swarm::api swarm_attachment swarm_base swarm_domains swarm_mesh swarm_pki PkgConfig::absl_strings)
target_include_directories(gateway_haproxy PUBLIC src)
add_executable(swarm-gateway helper/swarm_gateway.cpp)
target_link_libraries(swarm-gateway PRIVATE gateway_haproxy swarm_warnings)
swarm_install_program(swarm-gateway)

swarm_add_plugin(gateway
  PROTOCOL swarmd/v1/gateway.proto swarmd/v1/gateway_nodes.proto
  SOURCES src/site_feed.cpp
          src/domain_admission.cpp src/protection_advisor.cpp
          src/node_proxy.cpp src/node_units.cpp
          src/site_follower.cpp src/watchdog.cpp
          src/acme_client.cpp src/bundle.cpp src/domain_table.cpp src/gateway_records.cpp
          src/gateway_service.cpp src/order_timing.cpp src/own_certificates.cpp src/site_keeper.cpp
          src/site_list.cpp src/acme_session.cpp src/dns_records.cpp src/request_log.cpp src/request_queries.cpp
          src/rule_labels.cpp src/site_routes.cpp
  LINK swarm_access_roles swarm_http swarm_pki PkgConfig::absl_strings
       swarm_attachment swarm_model swarm_base swarm_conditions swarm_constraint swarm_peers swarm_domains swarm_own_tasks gateway_haproxy
       swarm_admission_servers swarm_machine_check)
add_dependencies(swarm_gateway swarm-gateway)
swarm_add_test(gateway_certificates_test LABEL unit
  SOURCES tests/bundle_test.cpp tests/order_timing_test.cpp tests/rules_test.cpp tests/site_keeper_test.cpp
  LINK gateway_lib swarm_fakes swarm_spec swarm_test_support)
target_link_libraries(gateway_lib PRIVATE swarm_privileges swarm_spec)
# It brings in the namespace `access`, which hides the function.
swarm_compile_alone(gateway_lib src/domain_admission.cpp)
swarm_add_test(domain_admission_test LABEL unit
  SOURCES tests/domain_admission_test.cpp tests/protection_advisor_test.cpp
  LINK gateway_lib swarm_fakes)
swarm_add_test(gateway_haproxy_test LABEL integration WAITS SOURCES tests/site_loader_test.cpp
  LINK gateway_lib swarm_test_support)
swarm_add_test(gateway_acme_test LABEL integration WAITS SOURCES tests/acme_test.cpp
  LINK gateway_lib swarm_core_internal swarm_http_server swarm_test_pebble)
