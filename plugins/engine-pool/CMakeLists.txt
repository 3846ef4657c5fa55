swarm_add_plugin(engine-pool
  SOURCES src/addresses.cpp src/directory.cpp src/engine_supervisor.cpp src/host_changes.cpp
          src/host_service.cpp src/hosts.cpp src/labels.cpp src/manager_pool.cpp
          src/manager_registry.cpp src/options.cpp src/pool.cpp src/preflight.cpp src/probe.cpp
          src/sources.cpp src/supervision.cpp src/takeover.cpp src/worker_pool.cpp
          src/worker_registry.cpp
  LINK swarm::api swarm_engine_client swarm_pki swarm_base swarm_model)
swarm_add_test(engine_pool_test LABEL unit
  SOURCES tests/addresses_test.cpp tests/host_changes_test.cpp tests/preflight_test.cpp
          tests/sources_test.cpp tests/supervision_test.cpp tests/takeover_test.cpp
  LINK engine_pool_lib swarm_fakes)
swarm_add_test(engine_pool_simulation_test LABEL simulation
  SOURCES tests/pool_cluster.cpp tests/simulation_test.cpp LINK engine_pool_lib swarm_fakes)
swarm_long_cases(engine_pool_simulation_test SEEDED *.EnginesKeepOneHostThroughFaults)
