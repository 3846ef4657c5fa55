# Helpers that need nothing of the core's library, so that small programs can link them too.
pkg_check_modules(absl_strings REQUIRED IMPORTED_TARGET GLOBAL absl_strings)
add_library(swarm_basics STATIC src/child_process.cpp src/crc32c.cpp src/encoding.cpp src/fd.cpp
  src/foreign_texts.cpp src/hang_detector.cpp src/host_port.cpp src/ip_address.cpp src/oom_score.cpp src/runes.cpp
  src/strings.cpp src/text_file.cpp src/time_text.cpp src/units.cpp)
target_include_directories(swarm_basics PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>)
target_link_libraries(swarm_basics PRIVATE $<BUILD_INTERFACE:swarm_warnings> $<BUILD_INTERFACE:Boost::boost>
  PkgConfig::absl_strings)
# It uses the enumerations and constants of the SDK's headers, but no function of the core.
set_source_files_properties(src/foreign_texts.cpp PROPERTIES INCLUDE_DIRECTORIES ${CMAKE_SOURCE_DIR}/core/include)
# A program gets only the objects that it uses, and loads Abseil only if one of them needs it.
set_target_properties(swarm_basics PROPERTIES UNITY_BUILD OFF)
# It checks every string of a request.
set_source_files_properties(src/runes.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON COMPILE_OPTIONS $<$<CONFIG:Release>:-O2>)
# The kit links it. Its headers are not installed.
install(TARGETS swarm_basics EXPORT swarmd ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT headers)
swarm_add_test(base_helpers_test LABEL unit
  SOURCES tests/child_process_test.cpp tests/helpers_test.cpp tests/time_text_test.cpp tests/units_test.cpp
  LINK swarm_basics)
