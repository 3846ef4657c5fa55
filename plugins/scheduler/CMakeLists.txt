swarm_add_plugin(scheduler
  SOURCES src/affinities.cpp src/decision.cpp src/filters.cpp src/node_order.cpp src/node_state.cpp src/node_table.cpp
          src/loaded_images.cpp src/placement.cpp src/plugin_filters.cpp src/rankings.cpp src/scheduler.cpp
          src/scheduling.cpp src/service_order.cpp src/sidecar_affinity.cpp src/successors.cpp src/volumes.cpp src/waiting.cpp
  LINK swarm_base swarm_conditions swarm_constraint swarm_model swarm_slots swarm_registry swarm_spec)
swarm_add_test(scheduler_test LABEL unit
  SOURCES tests/filters_test.cpp tests/node_order_test.cpp tests/placement_test.cpp
          tests/plugin_filters_test.cpp tests/resources_test.cpp tests/scheduler_test.cpp
          tests/sidecars_test.cpp tests/strategies_test.cpp tests/successors_test.cpp tests/volumes_test.cpp
  LINK scheduler_lib scheduler_descriptor swarm_fakes)
