# swarmctl's reading of generated Compose projects, against that of Docker Compose. tools/fetch/compose fetches it.
if(SWARM_TESTS)
  add_test(NAME compose_comparison_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/compose_comparison_test.py)
  set_tests_properties(compose_comparison_test PROPERTIES LABELS tools TIMEOUT 1800 SKIP_RETURN_CODE 77
    ENVIRONMENT "SWARM_BUILD_DIR=${CMAKE_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
  # What the programs of generated projects observe during their life, under Compose and on a node.
  add_test(NAME compose_life_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/compose_life_test.py ${CMAKE_BINARY_DIR})
  set_tests_properties(compose_life_test PROPERTIES LABELS tools TIMEOUT 1800 RUN_SERIAL ON SKIP_RETURN_CODE 77
    ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
  # The same command lines with `docker compose` and with `swarmctl compose`.
  add_test(NAME compose_commands_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/compose_commands_test.py ${CMAKE_BINARY_DIR})
  set_tests_properties(compose_commands_test PROPERTIES LABELS tools TIMEOUT 1800 RUN_SERIAL ON SKIP_RETURN_CODE 77
    ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
  # Five projects with real servers, under Compose and on two nodes.
  add_test(NAME compose_projects_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/compose_projects_test.py ${CMAKE_BINARY_DIR})
  set_tests_properties(compose_projects_test PROPERTIES LABELS tools TIMEOUT 1800 RUN_SERIAL ON SKIP_RETURN_CODE 77
    ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endif()

# PHP, Django, RabbitMQ, Node and Traefik on two nodes, through crashes, a reboot, updates and a drain.
if(SWARM_TESTS)
  add_test(NAME compose_applications_test
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/compose_applications_test.py ${CMAKE_BINARY_DIR})
  set_tests_properties(compose_applications_test PROPERTIES LABELS tools TIMEOUT 2400 RUN_SERIAL ON SKIP_RETURN_CODE 77
    ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endif()

# Services that share the namespaces of another service.
swarm_add_namespace_test(sidecar_test sidecar_test.py integration SidecarTest)
swarm_add_namespace_test(docker_sidecar_test sidecar_test.py tools DockerSidecarTest)
if(SWARM_TESTS)
  add_test(NAME compose_vpn_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/compose_vpn_test.py ${CMAKE_BINARY_DIR})
  set_tests_properties(compose_vpn_test PROPERTIES LABELS tools TIMEOUT 1800 RUN_SERIAL ON SKIP_RETURN_CODE 77
    ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endif()

# Updates lose no request; what happens to tasks that exit, stop slowly or are unhealthy.
swarm_add_namespace_test(compose_update_test lifecycle_test.py integration UpdateTest)
swarm_add_namespace_test(compose_stop_first_test lifecycle_test.py integration StopFirstTest)
swarm_add_namespace_test(docker_compose_stop_first_test lifecycle_test.py tools DockerStopFirstTest)
swarm_add_namespace_test(compose_first_steps_test lifecycle_test.py integration FirstStepsTest)
swarm_add_namespace_test(docker_compose_first_steps_test lifecycle_test.py tools DockerFirstStepsTest)
swarm_add_namespace_test(compose_failure_test lifecycle_test.py tools FailureTest)
swarm_add_namespace_test(docker_compose_update_test lifecycle_test.py tools DockerUpdateTest)
swarm_add_namespace_test(docker_compose_failure_test lifecycle_test.py tools DockerFailureTest)

# Secrets that get a new value, and variables that the cluster stores.
swarm_add_namespace_test(stored_values_test stored_values_test.py integration StoredValuesTest)

# Stopping, starting, signalling and removing.
swarm_add_namespace_test(compose_stop_test stop_test.py integration StopTest)
swarm_add_namespace_test(docker_compose_stop_test stop_test.py tools DockerStopTest)

# Fixed addresses, changed and shared networks, and what Docker's socket shows of a stack.
swarm_add_namespace_test(stack_networks_test networks_test.py integration NetworksTest)
swarm_add_namespace_test(docker_stack_networks_test networks_test.py tools DockerNetworksTest)
swarm_add_namespace_test(compose_traefik_test networks_test.py tools TraefikTest)
swarm_add_namespace_test(docker_compose_traefik_test networks_test.py tools DockerTraefikTest)
swarm_add_namespace_test(shared_network_test networks_test.py tools SharedNetworkTest)

# nginx with certificates that another service renews.
if(SWARM_TESTS)
  add_test(NAME compose_certificates_test
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/compose_certificates_test.py ${CMAKE_BINARY_DIR})
  set_tests_properties(compose_certificates_test PROPERTIES LABELS tools TIMEOUT 1800 RUN_SERIAL ON SKIP_RETURN_CODE 77
    ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endif()

# The node exporter with `pid: host`, and the other keys for which SwarmKit's messages have no field.
if(SWARM_TESTS)
  add_test(NAME compose_exporter_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/compose_exporter_test.py ${CMAKE_BINARY_DIR})
  set_tests_properties(compose_exporter_test PROPERTIES LABELS tools TIMEOUT 1800 RUN_SERIAL ON SKIP_RETURN_CODE 77
    ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endif()

# `swarmctl compose up`, `pull` and `build`.
swarm_add_namespace_test(compose_up_test up_test.py integration UpTest)
swarm_add_namespace_test(compose_images_test up_test.py integration ImagesTest)
swarm_add_namespace_test(docker_compose_up_test up_test.py tools DockerUpTest)
swarm_add_namespace_test(docker_compose_images_test up_test.py tools DockerImagesTest)

# The main commands of `swarmctl compose`, with another leader between `stop` and `start`.
swarm_add_namespace_test(compose_main_commands_test main_commands_test.py integration)
