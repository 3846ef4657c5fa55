# HTTP servers for pages of a node, over Boost.Beast.
swarm_add_library(swarm_http_server SOURCES src/message.cpp src/server.cpp
  LINK OpenSSL::SSL Boost::boost Boost::system)
target_link_libraries(swarm_http_server PRIVATE swarm_base)
swarm_compile_alone(swarm_http_server src/server.cpp)
# The names of Beast's templates would add 70 MB of debug information to each program.
set_source_files_properties(src/server.cpp PROPERTIES
  SKIP_PRECOMPILE_HEADERS ON COMPILE_OPTIONS -g0)
swarm_add_test(http_server_test LABEL unit TSAN SOURCES tests/server_test.cpp
  LINK swarm_http_server swarm_core_internal swarm_http)
