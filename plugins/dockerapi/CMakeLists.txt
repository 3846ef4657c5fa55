set(rights src/rights/client.cpp src/rights/pool_policy.cpp src/rights/records.cpp
  src/rights/remote_tls.cpp src/rights/route_rules.cpp)
set(tasks src/tasks/archive.cpp src/tasks/container_events.cpp src/tasks/container_list.cpp
  src/tasks/container_routes.cpp src/tasks/container_view.cpp src/tasks/exec.cpp src/tasks/stats.cpp
  src/tasks/compose_names.cpp src/tasks/hostnames.cpp
  src/tasks/missed_starts.cpp src/tasks/own_containers.cpp src/tasks/processes.cpp src/tasks/task_container.cpp src/tasks/task_streams.cpp)
set(images src/images/image_names.cpp src/images/image_routes.cpp src/images/image_transfers.cpp
  src/images/image_views.cpp src/images/stored_image.cpp)
swarm_add_plugin(dockerapi
  SOURCES src/api.cpp src/api_server.cpp src/event_lines.cpp src/filters.cpp
          src/json_message.cpp src/json_writer.cpp src/manager.cpp src/request.cpp src/responses.cpp
          src/units.cpp src/wire_message.cpp
          src/swarm/cluster.cpp src/swarm/events.cpp src/swarm/logs.cpp src/swarm/networks.cpp
          src/swarm/nodes.cpp src/swarm/objects.cpp src/swarm/routes.cpp src/swarm/secrets.cpp
          src/swarm/service_spec.cpp src/swarm/services.cpp src/swarm/shapes.cpp src/swarm/streams.cpp
          src/swarm/system.cpp src/swarm/task_parts.cpp src/swarm/tasks.cpp src/swarm/volumes.cpp
          src/swarm/membership_routes.cpp src/swarm/registries.cpp src/local_socket.cpp src/socket_mounts.cpp
          src/swarm/volume_copies.cpp src/swarm/volume_prune.cpp
          ${images} ${rights} ${tasks}
  LINK swarm::api swarm_access_roles swarm_admission_servers swarm_audit_roles swarm_base swarm_changes swarm_classic
       swarm_engine_client swarm_http swarm_http_server swarm_pki swarm_privileges swarm_registry
       swarm_model swarm_slots swarm_images_role
       swarm_spec swarm_volume_roles PkgConfig::absl_strings
       swarm_coroutines swarm_own_tasks swarm_task_io swarm_task_link)
target_compile_definitions(dockerapi_lib PRIVATE SWARM_VERSION="${PROJECT_VERSION}")
# What every request passes, and the routes for services and tasks.
swarm_optimise_sources(dockerapi_lib src/api*.cpp src/filters.cpp src/json_*.cpp src/manager.cpp
  src/request.cpp src/responses.cpp src/wire_message.cpp src/swarm/service*.cpp src/swarm/shapes.cpp
  src/swarm/task*.cpp)
add_subdirectory(src/engines)
add_subdirectory(src/attach)
if(SWARM_TESTS)
  # For tests and fuzzers.
  add_library(dockerapi_rig STATIC tests/api_rig.cpp)
  target_include_directories(dockerapi_rig PUBLIC tests)
  target_link_libraries(dockerapi_rig
    PUBLIC dockerapi_lib swarm_core_internal PRIVATE swarm_fake_engine swarm_warnings)
endif()
swarm_add_test(dockerapi_test LABEL unit TSAN
  SOURCES tests/json_message_test.cpp tests/request_test.cpp tests/routes_test.cpp
    tests/swarm_routes_test.cpp
  LINK dockerapi_rig dockerapi_lib swarm_core_internal swarm_fake_engine swarm_spec_fields)
swarm_add_test(dockerapi_membership_test LABEL unit SOURCES tests/membership_routes_test.cpp
  LINK dockerapi_rig)
add_subdirectory(tests/engines)
