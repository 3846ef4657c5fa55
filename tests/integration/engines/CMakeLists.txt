# Docker Engines that a cluster knows by their addresses, and the client that speaks to them.
swarm_add_test(engine_pool_integration_test LABEL interop WAITS TIMEOUT 600 SOURCES engine_pool_test.cpp
  LINK swarm_test_cluster)
swarm_with_mixed_engines(engine_pool_integration_test)
swarm_add_test(engine_faults_test LABEL interop WAITS TIMEOUT 600 SOURCES engine_faults_test.cpp
  LINK swarm_test_cluster)
swarm_with_mixed_engines(engine_faults_test)
swarm_add_test(engine_takeover_test LABEL interop WAITS TIMEOUT 600 SOURCES engine_takeover_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(docker_engines_test LABEL interop WAITS TIMEOUT 600 SOURCES docker_engines_test.cpp
  LINK swarm_test_cluster)
swarm_with_mixed_engines(docker_engines_test)
swarm_add_test(engine_test LABEL integration WAITS TIMEOUT 300 SOURCES engine_test.cpp
  LINK swarm_test_engine)
swarm_with_newer_engine(engine_test)
swarm_add_test(engine_hosts_test LABEL interop WAITS TIMEOUT 600 SOURCES engine_hosts_test.cpp
  LINK swarm_test_cluster)
foreach(suite engine_faults_test engine_takeover_test docker_engines_test engine_hosts_test)
  swarm_slow_cases(${suite})
endforeach()
