# The typed conditions of tasks and nodes, and their encoding in status texts and internal labels.
swarm_add_library(swarm_conditions
  SOURCES src/cluster_notes.cpp src/label_table.cpp src/namespace_note.cpp src/node_labels.cpp src/statuses.cpp
          src/task_notes.cpp src/volume_notes.cpp
  LINK swarm::api)
swarm_add_test(conditions_test LABEL unit SOURCES tests/labels_test.cpp tests/statuses_test.cpp
  LINK swarm_conditions)
