# What components share that users steer with labels: refusing wrong labels, and leaving services alone
# while somebody else changes them.
swarm_add_library(swarm_automation SOURCES src/author.cpp src/update_state.cpp
  LINK swarm_audit_roles swarm_base swarm_model swarm_slots)
target_link_libraries(swarm_automation PRIVATE swarm_admission_servers)
swarm_add_test(automation_test LABEL unit
  SOURCES tests/label_admission_test.cpp tests/update_state_test.cpp
  LINK swarm_automation)
