# Standalone containers on overlay networks, and what clients see of the networks of tasks.
target_sources(dockerapi_lib PRIVATE
  allocation.cpp attach_routes.cpp attachments.cpp container_json.cpp engine_watch.cpp node_tasks.cpp)
target_link_libraries(dockerapi_lib PUBLIC swarm_attachment)
swarm_add_test(dockerapi_attach_test LABEL unit SOURCES ../../tests/attach/container_json_test.cpp
  LINK dockerapi_lib)
