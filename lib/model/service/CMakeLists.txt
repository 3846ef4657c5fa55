swarm_add_library(swarm_model
  SOURCES src/hooks.cpp src/lenders.cpp src/lifecycle.cpp src/mount.cpp src/option.cpp src/option_check.cpp src/options.cpp src/paths.cpp
          src/compose_view.cpp src/namespaces.cpp src/networking.cpp src/service.cpp
  LINK swarm::api)
target_link_libraries(swarm_model PRIVATE swarm_base swarm_conditions)
swarm_optimise(swarm_model)
swarm_add_test(model_test LABEL unit
  SOURCES tests/lifecycle_test.cpp tests/mount_test.cpp tests/options_test.cpp tests/service_test.cpp
  LINK swarm_model)
