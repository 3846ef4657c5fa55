# The virtual binding of the runtime: schedule, time, disk.
add_library(swarm_simulation STATIC
  disk_content.cpp disk_names.cpp disk_node.cpp network_core.cpp process.cpp scheduler.cpp
  seeded_random.cpp simulation.cpp virtual_call.cpp virtual_disk.cpp virtual_network.cpp)
target_include_directories(swarm_simulation PRIVATE ..)
target_link_libraries(swarm_simulation PUBLIC swarm_core PRIVATE $<BUILD_INTERFACE:swarm_warnings>)
set_target_properties(swarm_simulation PROPERTIES EXPORT_NAME simulation)
swarm_add_test(simulation_test LABEL unit
  SOURCES tests/simulation_test.cpp tests/virtual_disk_test.cpp tests/virtual_network_test.cpp
  LINK swarm_core_internal)
