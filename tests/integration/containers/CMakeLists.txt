# A real node with the executor oci, alone and beside the executor docker.
swarm_add_test(containers_test LABEL integration WAITS TIMEOUT 400 SOURCES containers_test.cpp
  LINK swarm_csi_fake swarm_test_engine swarm_test_images swarm_test_support)
target_include_directories(containers_test PRIVATE ..)
