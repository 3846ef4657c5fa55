# swarm_add_library(<name> SOURCES ... LINK ...)     a static library of our own code
# swarm_add_plugin(<name> SOURCES ... LINK ...)      <name>_lib (the logic) and the module libswarm_<id>.so
# swarm_add_test(<name> SOURCES ... LINK ... LABEL unit|conformance|loader|simulation|integration|interop|fuzz [TSAN] [WAITS])
#   the label decides in which stage of ./test the suite runs
#   unit and simulation also run under ASan+UBSan; TSAN marks what also runs under ThreadSanitizer
#   WAITS marks suites with real programs that mostly wait: several run at once, each in its own network
# In a plugin's name `-` is allowed; in its id it becomes `_`.

# swarm_compile_alone(<target> <source> ...): sources with a name of their own, in an unnamed
# namespace, that another source of the target also has. The others are compiled several at a time.
function(swarm_compile_alone target)
  # Without tests theirs do not exist.
  if(TARGET ${target})
    set_source_files_properties(${ARGN} TARGET_DIRECTORY ${target}
      PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  endif()
endfunction()

# swarm_write_unit(<file> <source> ...): writes a file that includes these sources. Within this tree it
# names them from the tree's root, so that the file is the same in every clone.
function(swarm_write_unit unit)
  set(text "")
  foreach(source ${ARGN})
    get_filename_component(source ${source} ABSOLUTE)
    if(TARGET swarm_api)
      file(RELATIVE_PATH source ${CMAKE_SOURCE_DIR} ${source})
    endif()
    string(APPEND text "#include \"${source}\"\n")
  endforeach()
  file(CONFIGURE OUTPUT ${unit} CONTENT "${text}" @ONLY)
endfunction()

# swarm_compile_apart(<target> <source> ...): compiles these sources together, in this order, and
# apart from the target's others. They must have no local name in common with each other.
function(swarm_compile_apart target first)
  if(NOT CMAKE_UNITY_BUILD)
    return()
  endif()
  get_filename_component(stem ${first} NAME_WE)
  set(unit ${CMAKE_CURRENT_BINARY_DIR}/Unity/with_${stem}.cpp)
  swarm_write_unit(${unit} ${first} ${ARGN})
  target_sources(${target} PRIVATE ${unit})
  set_source_files_properties(${first} ${ARGN} PROPERTIES HEADER_FILE_ONLY ON)
  swarm_compile_alone(${target} ${unit})
endfunction()

# swarm_optimise(<target> ...): targets that decide how much a manager can do. A release compiles the
# others with -O1, which takes less time.
function(swarm_optimise)
  set(options -O2)
  # g++ inlines less where it sees much at once, as it does with several sources at a time.
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    list(APPEND options --param=large-unit-insns=200000)
  endif()
  foreach(target ${ARGN})
    target_compile_options(${target} PRIVATE "$<$<CONFIG:Release>:${options}>")
  endforeach()
endfunction()

function(swarm_add_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  add_library(${name} STATIC ${ARG_SOURCES})
  target_include_directories(${name} PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/include)
  target_link_libraries(${name} PUBLIC swarm::core ${ARG_LINK} PRIVATE swarm_warnings)
  swarm_without_descriptor(${name})
  swarm_precompile(${name})
endfunction()

# swarm_add_protocol(<name> <stem>): a static library of the code that protoc makes of proto/<stem>.proto.
function(swarm_add_protocol name stem)
  set(generated ${CMAKE_CURRENT_BINARY_DIR}/${stem}.pb.cc ${CMAKE_CURRENT_BINARY_DIR}/${stem}.pb.h)
  set(folder ${CMAKE_CURRENT_SOURCE_DIR}/proto)
  add_custom_command(
    OUTPUT ${generated}
    COMMAND protobuf::protoc --proto_path=${folder} --cpp_out=${CMAKE_CURRENT_BINARY_DIR} ${folder}/${stem}.proto
    DEPENDS ${folder}/${stem}.proto
    COMMENT "Generating the code of ${stem}.proto")
  add_library(${name} STATIC ${generated})
  target_include_directories(${name} SYSTEM PUBLIC ${CMAKE_CURRENT_BINARY_DIR})
  target_link_libraries(${name} PUBLIC protobuf::libprotobuf)
  target_compile_options(${name} PRIVATE -w -g0)
endfunction()

function(swarm_add_plugin name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  string(REPLACE "-" "_" id ${name})
  # A plugin of one file has no logic to link apart from its descriptor.
  set(visibility INTERFACE)
  if(ARG_SOURCES)
    set(visibility PUBLIC)
    add_library(${id}_lib STATIC ${ARG_SOURCES})
    target_link_libraries(${id}_lib PRIVATE swarm_warnings)
    swarm_plugin_properties(${id}_lib)
    swarm_without_descriptor(${id}_lib)
    swarm_precompile(${id}_lib)
  else()
    add_library(${id}_lib INTERFACE)
  endif()
  target_include_directories(${id}_lib ${visibility} ${CMAKE_CURRENT_SOURCE_DIR}/src)
  target_link_libraries(${id}_lib ${visibility} swarm::core ${ARG_LINK})

  # The descriptor alone, so that a simulation can link many plugins into one program.
  add_library(${id}_descriptor OBJECT plugin.cpp)
  target_link_libraries(${id}_descriptor PUBLIC ${id}_lib PRIVATE swarm_warnings)
  swarm_plugin_properties(${id}_descriptor)
  if(SWARM_BUILT_ONCE)
    swarm_precompile(${id}_descriptor)
  endif()

  file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/exports.map "{ global: swarm_plugin_${id}; local: *; };\n")
  add_library(swarm_${id} MODULE $<TARGET_OBJECTS:${id}_descriptor>)
  target_link_libraries(swarm_${id} PRIVATE ${id}_lib swarm_warnings)
  target_link_options(swarm_${id} PRIVATE -Wl,-z,nodelete
    -Wl,--version-script=${CMAKE_CURRENT_BINARY_DIR}/exports.map)
  if(NOT SWARM_SANITIZE)
    target_link_options(swarm_${id} PRIVATE -Wl,-z,defs)
  endif()
  set_target_properties(swarm_${id} PROPERTIES
    LINKER_LANGUAGE CXX
    LIBRARY_OUTPUT_DIRECTORY ${SWARM_PLUGIN_OUTPUT_DIRECTORY}
    INSTALL_RPATH "$ORIGIN/../..")
  install(TARGETS swarm_${id} LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR}/swarmd/plugins)
  set_property(GLOBAL APPEND PROPERTY SWARM_PLUGINS swarm_${id})
endfunction()

# What code in a plugin is compiled with, also where the project around it sets nothing.
function(swarm_plugin_properties target)
  set_target_properties(${target} PROPERTIES
    CXX_STANDARD 20 CXX_STANDARD_REQUIRED ON CXX_EXTENSIONS OFF
    POSITION_INDEPENDENT_CODE ON CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
endfunction()

# Within this tree, where the ABI's number changes often: see swarm/plugin.h. An author's sources are
# compiled as they are.
function(swarm_without_descriptor target)
  if(TARGET swarm_api AND NOT SWARM_BUILT_ONCE)
    target_compile_definitions(${target} PRIVATE SWARM_NO_DESCRIPTOR)
  endif()
endfunction()

# For a target whose precompiled headers other targets use.
function(swarm_provides_headers target)
  set_target_properties(${target} PROPERTIES SWARM_PRECOMPILED ON)
  if(SWARM_CCACHE)
    set_property(TARGET ${target} PROPERTY CXX_COMPILER_LAUNCHER
      ${CMAKE_SOURCE_DIR}/cmake/compile-header ${CMAKE_CXX_COMPILER_LAUNCHER})
  endif()
endfunction()

# The libraries and plugins of this tree share the slowest headers precompiled.
function(swarm_precompile name)
  # An installed SDK has no such headers.
  if(NOT TARGET swarm_api)
    return()
  endif()
  if(NOT TARGET swarm_library_headers)
    set(folder ${CMAKE_BINARY_DIR}/library_headers)
    file(GENERATE OUTPUT ${folder}/library_headers.cpp CONTENT "")
    add_library(swarm_library_headers OBJECT EXCLUDE_FROM_ALL ${folder}/library_headers.cpp)
    target_link_libraries(swarm_library_headers PRIVATE swarm::api swarm_warnings)
    swarm_provides_headers(swarm_library_headers)
    swarm_without_descriptor(swarm_library_headers)
    target_compile_options(swarm_library_headers PRIVATE ${SWARM_PCH_OPTIONS})
    # g++ fails where a source is optimised more than the precompiled headers.
    swarm_optimise(swarm_library_headers)
    # Each header here costs every source some time, also those that do not use it: with JSON and the
    # control API as well, an empty one takes a second more.
    target_precompile_headers(swarm_library_headers PRIVATE
      <algorithm> <chrono> <functional> <map> <memory> <mutex> <optional> <string> <unordered_map>
      <utility> <variant> <vector> <swarmkit/v1/objects.pb.h>)
  endif()
  set_target_properties(${name} PROPERTIES SWARM_PRECOMPILED ON)
  target_compile_options(${name} PRIVATE ${SWARM_PCH_OPTIONS})
  target_precompile_headers(${name} REUSE_FROM swarm_library_headers)
endfunction()

# Reading the standard library, GoogleMock and the generated protocol headers takes most of the time
# in which a test compiles, so the tests share them precompiled.
function(swarm_precompile_for_test name)
  if(NOT TARGET swarm_test_headers)
    set(folder ${CMAKE_BINARY_DIR}/test_headers)
    file(GENERATE OUTPUT ${folder}/test_headers.cpp CONTENT "int main() {}\n")
    add_executable(swarm_test_headers EXCLUDE_FROM_ALL ${folder}/test_headers.cpp)
    target_link_libraries(swarm_test_headers PRIVATE swarm::core GTest::gtest GTest::gmock swarm_warnings)
    swarm_provides_headers(swarm_test_headers)
    swarm_without_descriptor(swarm_test_headers)
    target_compile_options(swarm_test_headers PRIVATE ${SWARM_PCH_OPTIONS})
    target_precompile_headers(swarm_test_headers PRIVATE
      <algorithm> <atomic> <chrono> <deque> <filesystem> <fstream> <functional> <iostream> <map>
      <memory> <mutex> <optional> <random> <set> <sstream> <string> <thread> <unordered_map>
      <utility> <variant> <vector> <gmock/gmock.h> <gtest/gtest.h> <swarmkit/v1/objects.pb.h>)
  endif()
  set_target_properties(${name} PROPERTIES SWARM_PRECOMPILED ON)
  target_compile_options(${name} PRIVATE ${SWARM_PCH_OPTIONS})  # ccache asks for it
  target_precompile_headers(${name} REUSE_FROM swarm_test_headers)
endfunction()

function(swarm_add_test name)
  if(NOT SWARM_TESTS)
    return()
  endif()
  cmake_parse_arguments(ARG "NO_MAIN;TSAN;WAITS" "LABEL;TIMEOUT" "SOURCES;LINK;ENVIRONMENT" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE ${ARG_LINK} swarm::core GTest::gtest GTest::gmock swarm_warnings)
  if(NOT ARG_NO_MAIN)
    target_link_libraries(${name} PRIVATE GTest::gtest_main)
  endif()
  swarm_without_descriptor(${name})
  swarm_precompile_for_test(${name})
  # Most tests take longer to compile than to run, and this takes a fifth less than -O1. Only in this
  # tree's `dev` build: headers that were precompiled without optimisation do not fit.
  if(TARGET swarm_api AND CMAKE_BUILD_TYPE STREQUAL RelWithDebInfo AND NOT SWARM_SANITIZE
      AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND NOT ARG_LABEL STREQUAL "simulation")
    target_compile_options(${name} PRIVATE -Og)
  endif()
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${SWARM_TEST_OUTPUT_DIRECTORY})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 600)
  endif()
  set(labels ${ARG_LABEL})
  set(through "")
  if(ARG_WAITS)
    list(APPEND labels waits)
    set(through ${CMAKE_SOURCE_DIR}/tests/support/own-network)
  endif()
  add_test(NAME ${name} COMMAND ${through} $<TARGET_FILE:${name}> --gtest_brief=1)
  if(ARG_LABEL MATCHES "^(unit|simulation|conformance|fuzz)$")
    list(APPEND labels asan)
    set_property(GLOBAL APPEND PROPERTY SWARM_ASAN_SUITES ${name})
  endif()
  if(ARG_TSAN)
    list(APPEND labels tsan)
    set_property(GLOBAL APPEND PROPERTY SWARM_TSAN_SUITES ${name})
  endif()
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT ${ARG_TIMEOUT}
    ENVIRONMENT "SWARM_BUILD_DIR=${CMAKE_BINARY_DIR};SWARM_SOURCE_DIR=${CMAKE_SOURCE_DIR};${ARG_ENVIRONMENT}")
  # With a sanitizer they take longest. Begun last, one of them would run on alone.
  if(ARG_LABEL STREQUAL "simulation")
    set_tests_properties(${name} PROPERTIES COST 100)
  endif()
  # Whatever else starts programs and engines has the machine to itself.
  if(ARG_LABEL MATCHES "^(integration|interop|loader)$" AND NOT ARG_WAITS)
    set_tests_properties(${name} PROPERTIES RUN_SERIAL ON)
  endif()
endfunction()

# Runs cases of a suite through a program; by a name of their own, by which the results are told apart.
function(swarm_add_variant suite variant through filter)
  set(program ${SWARM_TEST_OUTPUT_DIRECTORY}/${variant})
  add_custom_command(TARGET ${suite} POST_BUILD
    COMMAND ${CMAKE_COMMAND} -E create_symlink ${suite} ${program})
  add_test(NAME ${variant}
    COMMAND ${CMAKE_SOURCE_DIR}/${through} ${program} --gtest_brief=1 --gtest_filter=${filter})
  foreach(property LABELS TIMEOUT ENVIRONMENT RUN_SERIAL)
    get_test_property(${suite} ${property} value)
    set_tests_properties(${variant} PROPERTIES ${property} "${value}")
  endforeach()
endfunction()

# swarm_with_newer_engine(<suite> [FILTER]): runs the suite's cases once more, with a newer Docker
# Engine. In the suite's own folder.
function(swarm_with_newer_engine suite)
  if(NOT SWARM_TESTS)
    return()
  endif()
  set(filter "*")
  if(ARGN)
    set(filter "${ARGN}")
  endif()
  swarm_add_variant(${suite} ${suite}_newer_engine tests/support/own-network "${filter}")
  set_tests_properties(${suite}_newer_engine PROPERTIES LABELS "newer-engine;waits")
  set_property(TEST ${suite}_newer_engine APPEND PROPERTY ENVIRONMENT SWARM_TEST_NEWER_ENGINE=1)
endfunction()

# swarm_with_mixed_engines(<suite> [FILTER]): runs the suite's cases once more, with the newer engine
# only where they ask for NewestRelease(). In the suite's own folder.
function(swarm_with_mixed_engines suite)
  if(NOT SWARM_TESTS)
    return()
  endif()
  set(filter "*")
  if(ARGN)
    set(filter "${ARGN}")
  endif()
  swarm_add_variant(${suite} ${suite}_mixed_engines tests/support/own-network "${filter}")
  set_tests_properties(${suite}_mixed_engines PROPERTIES LABELS "newer-engine;waits")
  set_property(TEST ${suite}_mixed_engines APPEND PROPERTY ENVIRONMENT SWARM_TEST_MIXED_ENGINES=1)
endfunction()

# swarm_with_other_builds(<suite> asan|tsan|release ...): this suite with real programs also runs against
# the programs of those presets. In the suite's own folder.
function(swarm_with_other_builds suite)
  if(SWARM_TESTS)
    list(TRANSFORM ARGN APPEND -programs OUTPUT_VARIABLE labels)
    set_property(TEST ${suite} APPEND PROPERTY LABELS ${labels})
  endif()
endfunction()

# swarm_with_debians_kernel(<suite> FILTER): these cases need more of a kernel than many machines have, so they
# run in a virtual machine instead. In the suite's own folder.
function(swarm_with_debians_kernel suite filter)
  if(NOT SWARM_TESTS)
    return()
  endif()
  swarm_add_variant(${suite} ${suite}_debians_kernel tools/virtual-machine "${filter}")
  set_tests_properties(${suite}_debians_kernel PROPERTIES
    LABELS emulated TIMEOUT 900 RUN_SERIAL ON SKIP_RETURN_CODE 77)
  set_property(TEST ${suite} APPEND PROPERTY ENVIRONMENT GTEST_FILTER=-${filter})
endfunction()

# Targets that build just what a sanitizer's run needs: its suites, and the programs of a node.
function(swarm_add_suite_targets)
  get_property(plugins GLOBAL PROPERTY SWARM_PLUGINS)
  add_custom_target(node_programs)
  add_dependencies(node_programs swarmd swarmctl ${plugins})
  foreach(kind asan tsan)
    string(TOUPPER ${kind} upper)
    get_property(suites GLOBAL PROPERTY SWARM_${upper}_SUITES)
    add_custom_target(${kind}_suites)
    if(suites)
      add_dependencies(${kind}_suites ${suites})
    endif()
  endforeach()
endfunction()
