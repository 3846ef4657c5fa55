# A leader with pretended nodes. tests/simulation/orchestration uses it too.
add_library(scale_cluster STATIC cluster.cpp)
target_include_directories(scale_cluster PUBLIC .)
target_link_libraries(scale_cluster PUBLIC store_lib swarm_fakes swarm::core
  PRIVATE orchestrator_lib allocator_lib scheduler_lib rebalancer_lib swarm_warnings)

# What it costs to run many tasks on many nodes. Draws a plot for docs/reference/performance.md.
add_executable(scale-bench main.cpp plot.cpp)
target_link_libraries(scale-bench PRIVATE scale_cluster swarm_malloc swarm_warnings)
