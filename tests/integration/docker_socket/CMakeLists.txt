# Tools that expect Docker's API at /var/run/docker.sock.
swarm_add_test(docker_socket_test LABEL integration WAITS TIMEOUT 600 SOURCES docker_socket_test.cpp
  LINK swarm_test_cluster swarm_test_images swarm_test_registry)
swarm_add_test(traefik_test LABEL tools WAITS TIMEOUT 900 SOURCES traefik_test.cpp
  LINK swarm_test_cluster swarm_test_images)
