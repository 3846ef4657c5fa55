swarm_add_plugin(executor-docker
  SOURCES src/allowance.cpp src/connect.cpp src/container_keys.cpp src/core.cpp src/create_body.cpp src/describe.cpp
          src/docker_controller.cpp src/docker_executor.cpp src/event_stream.cpp src/file_access.cpp
          src/host_config.cpp src/inspect.cpp src/link.cpp src/log_lines.cpp
          src/log_reader.cpp src/mounts.cpp src/name_files.cpp src/names.cpp src/networking.cpp
          src/networks.cpp src/options.cpp src/payload.cpp src/payload_store.cpp src/pinned_image.cpp src/prepare.cpp
          src/puller.cpp src/reservations.cpp src/run.cpp src/shared_namespaces.cpp src/spec_check.cpp
          src/stop.cpp src/sweep.cpp src/image_loader.cpp src/access.cpp src/archives.cpp
          src/exec.cpp src/engine_volumes.cpp src/engine_images.cpp src/added_images.cpp
          src/engine_networks.cpp src/container_name.cpp src/compose_containers.cpp
  LINK swarm_jobs swarm_model swarm_slots swarm_task_output swarm_engine_client swarm_images_role swarm_spec swarm_privileges swarm_attachment
       swarm_base swarm_coroutines swarm_registry swarm_task_io swarm_disk_volumes swarm_name_files swarm_tar)

# Runs in containers, with whatever files they have.
add_executable(swarm-gate helper/swarm_gate.cpp)
target_link_libraries(swarm-gate PRIVATE swarm_warnings)
target_link_options(swarm-gate PRIVATE -static)
if(SWARM_SANITIZE)
  target_compile_options(swarm-gate PRIVATE -fno-sanitize=all)
  target_link_options(swarm-gate PRIVATE -fno-sanitize=all)
endif()
install(TARGETS swarm-gate RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
add_dependencies(swarm_executor_docker swarm-gate)
if(SWARM_TESTS)
  swarm_add_test(executor_docker_parts_test LABEL unit
    SOURCES tests/translation_test.cpp tests/parts_test.cpp tests/start_gate_test.cpp
            tests/spec_fields_test.cpp
    LINK executor_docker_lib swarm_spec_fields swarm_test_support)
  add_dependencies(executor_docker_parts_test swarm-gate)
  swarm_add_test(executor_docker_test LABEL unit
    SOURCES tests/allowance_test.cpp tests/connect_test.cpp tests/controller_test.cpp
            tests/outage_test.cpp tests/fake_engine.cpp tests/cluster_images_test.cpp
    LINK executor_docker_lib swarm_executor_conformance_rigs)
  swarm_add_test(executor_docker_conformance_test LABEL conformance CASES */ExecutorSuite.*
    SOURCES tests/docker_conformance_test.cpp tests/fake_engine.cpp
    LINK executor_docker_lib swarm_executor_conformance)
  swarm_add_test(docker_engine_test LABEL interop TIMEOUT 900 NO_MAIN WAITS
    SOURCES tests/docker_engine_test.cpp tests/docker_networks_test.cpp tests/docker_volumes_test.cpp
    LINK executor_docker_lib swarm_executor_conformance swarm_test_engine swarm_core_internal
         swarm_volume_client)
  add_dependencies(docker_engine_test swarm-gate)
  swarm_with_newer_engine(docker_engine_test "DockerNetworksTest.*:DockerVolumesTest.*")
  swarm_add_test(executor_docker_access_test LABEL interop TIMEOUT 900 NO_MAIN WAITS
    SOURCES tests/access_test.cpp
    LINK executor_docker_lib swarm_executor_access_conformance swarm_test_engine swarm_core_internal)
  add_dependencies(executor_docker_access_test swarm-gate)
  swarm_with_newer_engine(executor_docker_access_test)
endif()
