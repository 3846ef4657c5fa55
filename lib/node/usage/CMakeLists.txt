# The role through which components read what tasks use.
add_library(swarm_usage_roles INTERFACE)
target_include_directories(swarm_usage_roles INTERFACE include)
target_link_libraries(swarm_usage_roles INTERFACE swarm::core)
