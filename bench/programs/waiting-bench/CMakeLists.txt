# Clients that wait for services as Docker's command line does it.
add_executable(waiting-bench main.cpp)
target_link_libraries(waiting-bench PRIVATE Threads::Threads swarm_warnings)
