# Grants and other callers at Docker's API.
swarm_add_test(docker_grants_test LABEL integration WAITS TIMEOUT 600 SOURCES docker_grants_test.cpp
  LINK swarm_test_cluster swarm_test_images)
swarm_add_test(docker_routes_test LABEL integration WAITS TIMEOUT 600 SOURCES docker_routes_test.cpp
  LINK swarm_test_cluster dockerapi_lib)
swarm_with_other_builds(docker_routes_test asan tsan)
