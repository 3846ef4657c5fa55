# The labels that swarmctl gives to the services of a Compose project.
add_library(swarm_project_labels INTERFACE)
target_include_directories(swarm_project_labels INTERFACE include)
target_link_libraries(swarm_project_labels INTERFACE swarm::api)
