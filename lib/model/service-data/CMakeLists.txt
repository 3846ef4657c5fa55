# What the managers' plugins may know about the data of services.
add_library(swarm_service_data INTERFACE)
target_include_directories(swarm_service_data INTERFACE include)
target_link_libraries(swarm_service_data INTERFACE swarm::core swarm_model)
