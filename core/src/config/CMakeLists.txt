# The configuration: YAML with places, schemas, flags, the printed default.
target_sources(swarm_core PRIVATE
  built_in.cpp check.cpp explain.cpp load.cpp override.cpp print.cpp schema.cpp text.cpp tree.cpp values.cpp
  token_file.cpp)
swarm_add_test(config_test LABEL unit LINK swarm_core_internal
  SOURCES tests/broken_config_test.cpp tests/config_test.cpp tests/token_file_test.cpp
          tests/tree_test.cpp)
