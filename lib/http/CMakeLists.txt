# The client and the server are two targets, so that a program that only serves loads no libcurl.
swarm_add_library(swarm_http
  SOURCES src/client/driver.cpp src/client/transfer.cpp src/client/transport.cpp
          src/client/raw_connection.cpp src/client/url.cpp)
target_link_libraries(swarm_http PRIVATE CURL::libcurl swarm_base)

swarm_add_library(swarm_http_server
  SOURCES src/server/connection.cpp src/server/message.cpp src/server/server.cpp
          src/server/sockets.cpp src/server/stream.cpp src/server/wire.cpp)
target_link_libraries(swarm_http_server PRIVATE OpenSSL::SSL Boost::boost Boost::system swarm_base)
swarm_compile_alone(swarm_http_server src/server/sockets.cpp)
swarm_optimise(swarm_http_server)
# The names of Asio's templates would add many megabytes of debug information to each program.
set_source_files_properties(src/server/sockets.cpp PROPERTIES
  SKIP_PRECOMPILE_HEADERS ON COMPILE_OPTIONS -g0)

swarm_add_test(http_test LABEL unit TSAN
  SOURCES tests/local_server_test.cpp tests/server_test.cpp tests/transport_test.cpp
          tests/wire_test.cpp
  LINK swarm_http_server swarm_http swarm_base swarm_core_internal)
