# The list of plugins that each node reports, and how the lists of managers differ.
swarm_add_library(swarm_plugin_list SOURCES src/plugin_list.cpp LINK swarm::api swarm_basics)
target_link_libraries(swarm_plugin_list PRIVATE swarm_peers)
swarm_add_test(plugin_list_test LABEL unit SOURCES tests/plugin_list_test.cpp LINK swarm_plugin_list)
