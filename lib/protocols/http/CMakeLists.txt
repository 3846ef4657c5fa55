# The client and the server are two targets, so that a program that only serves loads no libcurl.
# The client implements kit/http.h, and is installed with the SDK.
add_library(swarm_http STATIC src/client/driver.cpp src/client/transfer.cpp src/client/transport.cpp
  src/client/raw_connection.cpp src/client/url.cpp)
add_library(swarm::http ALIAS swarm_http)
target_include_directories(swarm_http PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>)
target_link_libraries(swarm_http PUBLIC swarm::kit PRIVATE swarm_basics $<BUILD_INTERFACE:swarm_warnings>
  $<BUILD_INTERFACE:CURL::libcurl> $<INSTALL_INTERFACE:-l:libcurl.so.4>)
set_target_properties(swarm_http PROPERTIES EXPORT_NAME http)
install(TARGETS swarm_http EXPORT swarmd ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT headers)

swarm_add_library(swarm_http_server
  SOURCES src/server/connection.cpp src/server/message.cpp src/server/server.cpp
          src/server/sockets.cpp src/server/stream.cpp src/server/wire.cpp)
target_link_libraries(swarm_http_server PRIVATE OpenSSL::SSL Boost::boost swarm_base)
swarm_compile_alone(swarm_http_server src/server/sockets.cpp)
swarm_optimise(swarm_http_server)
# The names of Asio's templates would add many megabytes of debug information to each program.
set_source_files_properties(src/server/sockets.cpp PROPERTIES
  SKIP_PRECOMPILE_HEADERS ON COMPILE_OPTIONS -g0)

swarm_add_test(http_test LABEL unit TSAN
  SOURCES tests/local_server_test.cpp tests/server_test.cpp tests/transport_test.cpp
          tests/wire_test.cpp
  LINK swarm_http_server swarm_http swarm_base swarm_core_internal)
