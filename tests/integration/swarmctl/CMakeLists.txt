# The real swarmctl against a manager of ours and against that of a Docker Engine.
swarm_add_test(swarmctl_wait_test LABEL integration WAITS TIMEOUT 600
  SOURCES swarmctl_wait_test.cpp terminal.cpp LINK swarm_test_cluster)
swarm_add_test(swarmctl_docker_test LABEL interop WAITS TIMEOUT 900 SOURCES swarmctl_docker_test.cpp
  LINK swarm_test_cluster)
swarm_add_test(swarmctl_volumes_test LABEL integration WAITS TIMEOUT 600
  SOURCES swarmctl_volumes_test.cpp LINK swarm_test_teams swarm_test_images)
swarm_also_as_deployer(swarmctl_volumes_test)
swarm_with_other_builds(swarmctl_volumes_test asan tsan)
if(SWARM_TESTS)
  foreach(suite laptop_test release_day_test)
    add_test(NAME ${suite} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${suite}.py)
    set_tests_properties(${suite} PROPERTIES LABELS "integration;waits" TIMEOUT 600 SKIP_RETURN_CODE 77
      ENVIRONMENT "SWARM_BUILD_DIR=${CMAKE_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
  endforeach()
endif()
