#Requests to published ports and virtual IPs, and the server that answers them.
add_executable(requests-bench load.cpp main.cpp server.cpp)
    target_link_libraries(requests-bench PRIVATE swarm_warnings)
