# Tasks as processes, as containers of an engine, and as containers of the executor oci.
swarm_add_test(docker_test LABEL integration WAITS TIMEOUT 900 SOURCES docker_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(docker_service_test LABEL integration WAITS TIMEOUT 600 SOURCES docker_service_test.cpp
  LINK swarm_test_cluster)
swarm_with_other_builds(docker_service_test release)
swarm_with_newer_engine(docker_service_test)
swarm_add_test(docker_faults_test LABEL integration WAITS TIMEOUT 600 SOURCES docker_faults_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(delivery_test LABEL integration WAITS TIMEOUT 600 SOURCES delivery_test.cpp
  LINK swarm_test_cluster swarm_fake_engine)
# These two kill managers under load; 200 times with SWARM_SOAK.
swarm_add_test(docker_crash_test LABEL integration WAITS TIMEOUT 7200
  SOURCES docker_crash_test.cpp crash_loop.cpp LINK swarm_test_cluster)
swarm_add_test(process_crash_test LABEL integration WAITS TIMEOUT 7200
  SOURCES process_crash_test.cpp crash_loop.cpp LINK swarm_test_cluster)
swarm_add_test(docker_volumes_test LABEL integration WAITS TIMEOUT 600 SOURCES docker_volumes_test.cpp
  LINK swarm_test_cluster swarm_csi_fake)
swarm_add_test(oci_comparison_test LABEL integration WAITS TIMEOUT 900
  SOURCES comparison_test.cpp comparison_rows.cpp LINK swarm_test_cluster swarm_test_images)
swarm_with_debians_kernel(oci_comparison_test "OciComparisonTest.OnControlGroupsOfVersion2")
if(SWARM_TESTS)
  set_property(TEST oci_comparison_test_debians_kernel PROPERTY TIMEOUT 1800)
endif()
swarm_add_test(containers_test LABEL integration WAITS TIMEOUT 400 SOURCES containers_test.cpp
  LINK swarm_test_cluster swarm_csi_fake swarm_test_images)
