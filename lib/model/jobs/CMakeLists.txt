# Services whose tasks are meant to exit.
add_library(swarm_jobs INTERFACE)
target_include_directories(swarm_jobs INTERFACE include)
target_link_libraries(swarm_jobs INTERFACE swarm_model)
