swarm_add_library(swarm_base
  SOURCES src/companion/program.cpp src/gotext/csv.cpp src/gotext/duration.cpp src/gotext/quote.cpp
          src/text/json.cpp src/text/messages.cpp src/text/utf8.cpp src/json.cpp
          src/connection_limit.cpp src/open_files.cpp
  LINK swarm_basics swarm::kit nlohmann_json::nlohmann_json ${CMAKE_DL_LIBS})
swarm_optimise(swarm_base)
# Only those who read or write JSON get its parser into their programs.
swarm_compile_alone(swarm_base src/json.cpp)
swarm_compile_apart(swarm_base src/connection_limit.cpp src/open_files.cpp)
swarm_add_test(basics_test LABEL unit
  SOURCES tests/gotext_test.cpp tests/json_test.cpp tests/text_test.cpp tests/connection_limit_test.cpp
  LINK swarm_base spdlog::spdlog)
