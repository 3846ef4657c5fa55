swarm_add_plugin(volumes
  SOURCES src/controllers.cpp src/next_step.cpp src/storage_calls.cpp src/volume_manager.cpp src/writes.cpp
  LINK swarm_constraint swarm_csi swarm_spec)
swarm_add_test(volumes_test LABEL unit
  SOURCES tests/volume_manager_test.cpp
  LINK volumes_lib volumes_descriptor swarm_csi_fake swarm_fakes)
