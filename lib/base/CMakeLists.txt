# The part that needs nothing of the core, so that the core and small programs can link it too.
pkg_check_modules(absl_strings REQUIRED IMPORTED_TARGET GLOBAL absl_strings)
add_library(swarm_basics STATIC src/child_process.cpp src/crc32c.cpp src/encoding.cpp src/fd.cpp
  src/hang_detector.cpp src/host_port.cpp src/ip_address.cpp src/strings.cpp src/units.cpp)
target_include_directories(swarm_basics PUBLIC include)
target_link_libraries(swarm_basics PRIVATE swarm_warnings PkgConfig::absl_strings)
# A program gets only the objects that it uses, and loads Abseil only if one of them needs it.
set_target_properties(swarm_basics PROPERTIES UNITY_BUILD OFF)

# The whole library.
swarm_add_library(swarm_base
  SOURCES src/companion/program.cpp src/gotext/csv.cpp src/gotext/duration.cpp src/gotext/quote.cpp
          src/gotext/runes.cpp src/text/json.cpp src/text/messages.cpp src/text/utf8.cpp src/json.cpp
          src/connection_limit.cpp src/open_files.cpp
  LINK swarm_basics nlohmann_json::nlohmann_json ${CMAKE_DL_LIBS})
swarm_optimise(swarm_base)
# Only those who read or write JSON get its parser into their programs.
swarm_compile_alone(swarm_base src/json.cpp)
swarm_compile_apart(swarm_base src/connection_limit.cpp src/open_files.cpp)
swarm_add_test(basics_test LABEL unit
  SOURCES tests/gotext_test.cpp tests/json_test.cpp tests/text_test.cpp tests/connection_limit_test.cpp
  LINK swarm_base spdlog::spdlog)
swarm_add_test(base_helpers_test LABEL unit SOURCES tests/helpers_test.cpp tests/units_test.cpp LINK swarm_basics)
