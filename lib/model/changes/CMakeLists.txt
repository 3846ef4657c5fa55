# Changes of the store and of definitions in words.
swarm_add_library(swarm_changes SOURCES src/changes.cpp src/compose_terms.cpp src/list_elements.cpp
  LINK swarm::api swarm_base swarm_fields)
target_link_libraries(swarm_changes PRIVATE swarm_model swarm_spec PkgConfig::absl_strings)
swarm_add_test(changes_test LABEL unit SOURCES tests/changes_test.cpp tests/compose_terms_test.cpp LINK swarm_changes)
