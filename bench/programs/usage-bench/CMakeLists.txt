# Simulated workers that report their usage to a real manager. bench/usage-reports runs it.
add_executable(usage-bench main.cpp)
target_link_libraries(usage-bench PRIVATE swarm_core_internal swarm_pki swarm_warnings Threads::Threads)
