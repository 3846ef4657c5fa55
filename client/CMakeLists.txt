file(GLOB sources CONFIGURE_DEPENDS src/*/*.cpp)
swarm_add_library(swarm_client SOURCES ${sources} LINK swarm_base swarm_peers)
target_link_libraries(swarm_client PRIVATE swarm_core_internal swarm_fields swarm_plugin_list swarm_template)
