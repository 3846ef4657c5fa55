swarm_add_plugin(gateway
  SOURCES src/site_feed.cpp
          src/domain_admission.cpp
          src/haproxy.cpp src/haproxy_config.cpp src/node_proxy.cpp src/node_units.cpp
          src/site_follower.cpp src/site_loader.cpp
          src/acme_client.cpp src/bundle.cpp src/domain_table.cpp src/gateway_records.cpp
          src/gateway_service.cpp src/order_timing.cpp src/own_certificates.cpp src/site_keeper.cpp
          src/site_list.cpp
  LINK swarm_access_roles swarm_http swarm_pki PkgConfig::absl_strings PkgConfig::absl_time
       swarm_base swarm_conditions swarm_constraint swarm_domains swarm_own_tasks)
swarm_add_test(gateway_certificates_test LABEL unit
  SOURCES tests/bundle_test.cpp tests/order_timing_test.cpp tests/site_keeper_test.cpp
  LINK gateway_lib swarm_fakes swarm_test_support)
target_link_libraries(gateway_lib PRIVATE swarm_privileges)
# It brings in the namespace `access`, which hides the function.
swarm_compile_alone(gateway_lib src/domain_admission.cpp)
swarm_add_test(domain_admission_test LABEL unit SOURCES tests/domain_admission_test.cpp
  LINK gateway_lib swarm_fakes)
swarm_add_test(gateway_haproxy_test LABEL integration WAITS SOURCES tests/site_loader_test.cpp
  LINK gateway_lib swarm_test_support)
swarm_add_test(gateway_uacme_test LABEL integration WAITS SOURCES tests/uacme_test.cpp
  LINK gateway_lib swarm_core_internal swarm_http_server swarm_test_pebble)
