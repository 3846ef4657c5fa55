# How a release is planned, carried out, judged and undone. The leader and swarmctl share it.
swarm_add_library(swarm_rollout
  SOURCES src/convergence.cpp src/diff.cpp src/equivalence.cpp src/history.cpp src/migrations.cpp src/plan.cpp
          src/plan_effects.cpp src/plan_text.cpp
          src/plan_ports.cpp src/restored_copies.cpp src/rollback.cpp src/rollout.cpp src/rollout_waits.cpp src/rollout_writes.cpp
          src/start.cpp src/tags.cpp src/tracker.cpp
  LINK swarm_changes swarm_model swarm_task_counts)
target_link_libraries(swarm_rollout PRIVATE swarm_admission_servers swarm_domains swarm_privileges
  swarm_peers swarm_registry PkgConfig::absl_strings)
