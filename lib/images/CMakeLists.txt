# The role that executors use.
add_library(swarm_images_role INTERFACE)
target_include_directories(swarm_images_role INTERFACE include)
