# Stand-ins for tests of plugins: a store and a consensus in memory, and a small cluster.
swarm_add_library(swarm_fakes
  SOURCES src/cluster.cpp src/gateway.cpp src/memory_consensus.cpp src/reference_keys.cpp
          src/reference_state.cpp src/reference_store.cpp src/world.cpp)
