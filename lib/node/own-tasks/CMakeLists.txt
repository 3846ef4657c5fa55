# The role through which other plugins of a node reach its tasks without a manager.
add_library(swarm_own_tasks INTERFACE)
target_include_directories(swarm_own_tasks INTERFACE include)
