# Subnets of the cluster beside those of the machines, through the real programs.
swarm_add_test(lan_addresses_test LABEL integration WAITS TIMEOUT 600 SOURCES lan_addresses_test.cpp
  LINK swarm_joined)
# Networks of a Docker Engine beside overlay networks.
swarm_add_test(engine_networks_test LABEL interop WAITS TIMEOUT 600 SOURCES engine_networks_test.cpp
  LINK swarm_joined swarm_test_engine)
foreach(suite lan_addresses_test engine_networks_test)
  if(TARGET ${suite})
    target_include_directories(${suite} PRIVATE ..)
  endif()
endforeach()
swarm_with_newer_engine(engine_networks_test)
