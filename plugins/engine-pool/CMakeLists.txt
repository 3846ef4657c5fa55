swarm_add_plugin(engine-pool
  SOURCES src/addresses.cpp src/directory.cpp src/examination.cpp src/host_changes.cpp
          src/host_service.cpp src/hosts.cpp src/keeper.cpp src/labels.cpp src/manager_pool.cpp
          src/options.cpp src/pool.cpp src/records.cpp src/remote_records.cpp src/sources.cpp
          src/worker_pool.cpp
  LINK swarm::api swarm_engine_client swarm_pki swarm_base)
swarm_add_test(engine_pool_test LABEL unit
  SOURCES tests/addresses_test.cpp tests/examination_test.cpp tests/host_changes_test.cpp
          tests/sources_test.cpp
  LINK engine_pool_lib swarm_fakes)
