# What it costs to run many tasks on many nodes. Draws a plot for docs/performance.md.
add_executable(scale_bench cluster.cpp main.cpp plot.cpp)
target_link_libraries(scale_bench PRIVATE store_lib orchestrator_lib allocator_lib scheduler_lib
  rebalancer_lib swarm_fakes swarm::core swarm_warnings)
