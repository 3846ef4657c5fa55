# swarm_add_library(<name> SOURCES ... LINK ...)     a static library of our own code
# swarm_add_plugin(<name> SOURCES ... LINK ...)      <name>_lib (the logic) and the module libswarm_<id>.so
#   PROTOCOL <file> ... names the .proto files with its calls and records, by their paths below proto/
# swarm_add_test(<name> SOURCES ... LINK ... LABEL unit|conformance|loader|simulation|integration|interop|fuzz [TSAN] [WAITS])
#   the label decides in which stage of ./test the suite runs
#   unit and simulation also run under ASan+UBSan; TSAN marks what also runs under ThreadSanitizer
#   WAITS marks suites with real programs that mostly wait: several run at once, each in its own network
#   INCLUDE <folder> ... adds folders of headers
#   In swarmd's own tree, the suites of a folder are linked into one program, unless they have ALONE or NO_MAIN.
#   CASES <pattern> ... then names the suite's cases that a library defines, such as a conformance suite
# In a plugin's name `-` is allowed; in its id it becomes `_`.

# swarm_compile_alone(<target> <source> ...): each of these sources becomes an object file of its own. The
# others are compiled several at a time.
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

# g++ inlines less where it sees much at once, as it does with several sources at a time.
set(SWARM_OPTIMISE_OPTIONS -O2 $<$<CXX_COMPILER_ID:GNU>:--param=large-unit-insns=200000>)

# swarm_optimise(<target> ...): targets that decide how much a manager can do. A release compiles the
# others for size, because most of an idle node's memory is code.
function(swarm_optimise)
  foreach(target ${ARGN})
    target_compile_options(${target} PRIVATE "$<$<CONFIG:Release>:${SWARM_OPTIMISE_OPTIONS}>")
  endforeach()
  if(SWARM_BUILT_ONCE)
    set_property(TARGET ${ARGN} PROPERTY SWARM_OPTIMISED ON)
  endif()
endfunction()

function(swarm_add_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  add_library(${name} STATIC ${ARG_SOURCES})
  target_include_directories(${name} PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/include)
  target_link_libraries(${name} PUBLIC swarm::core ${ARG_LINK} PRIVATE swarm_warnings)
endfunction()

# swarm_generate_calls(<proto> <stem>): the command that writes <stem>.calls.h, with the file's methods.
function(swarm_generate_calls proto stem)
  set(script ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/GenerateCalls.cmake)
  cmake_path(GET proto FILENAME name)
  add_custom_command(OUTPUT ${stem}.calls.h
    COMMAND ${CMAKE_COMMAND} -DPROTO=${proto} -DSTEM=${stem} -P ${script}
    DEPENDS ${proto} ${script}
    COMMENT "Generating the calls of ${name}")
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
  swarm_generate_calls(${folder}/${stem}.proto ${CMAKE_CURRENT_BINARY_DIR}/${stem})
  add_library(${name} STATIC ${generated} ${CMAKE_CURRENT_BINARY_DIR}/${stem}.calls.h)
  target_include_directories(${name} SYSTEM PUBLIC ${CMAKE_CURRENT_BINARY_DIR})
  target_link_libraries(${name} PUBLIC protobuf::libprotobuf)
  target_compile_options(${name} PRIVATE -w -g0)
endfunction()

# Makes the library <id>_protocol of .proto files below `folder`, and the source <id>_protocol.cpp. That one
# puts their descriptors into a section of the module, which the core checks before it loads the module.
function(swarm_generate_protocol id folder)
  set(out ${CMAKE_CURRENT_BINARY_DIR}/${id}_protocol)
  list(TRANSFORM ARGN PREPEND ${folder}/ OUTPUT_VARIABLE files)
  list(TRANSFORM ARGN REPLACE "(.*)\\.proto$" ${out}/\\1.pb.cc OUTPUT_VARIABLE sources)
  list(TRANSFORM sources REPLACE "cc$" h OUTPUT_VARIABLE headers)
  file(MAKE_DIRECTORY ${out})
  add_custom_command(OUTPUT ${sources} ${headers} ${out}.cpp
    COMMAND protobuf::protoc --proto_path=${folder} --proto_path=${SWARM_PROTO_DIR} --cpp_out=${out}
            --descriptor_set_out=${out}.bin ${files}
    COMMAND ${CMAKE_COMMAND} -DSTEM=${out} -P ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/EmbedProtocol.cmake
    DEPENDS ${files}
    COMMENT "Generating the protocol of ${id}")
  foreach(proto ${ARGN})
    cmake_path(REMOVE_EXTENSION proto LAST_ONLY OUTPUT_VARIABLE stem)
    swarm_generate_calls(${folder}/${proto} ${out}/${stem})
    list(APPEND headers ${out}/${stem}.calls.h)
  endforeach()
  add_library(${id}_protocol STATIC ${sources} ${headers})
  target_include_directories(${id}_protocol SYSTEM PUBLIC ${out})
  target_link_libraries(${id}_protocol PUBLIC swarm::api)
  target_compile_options(${id}_protocol PRIVATE -w -g0)
  swarm_plugin_properties(${id}_protocol)
  # Generated files have local names in common.
  set_target_properties(${id}_protocol PROPERTIES UNITY_BUILD OFF)
endfunction()

function(swarm_add_plugin name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK;PROTOCOL" ${ARGN})
  string(REPLACE "-" "_" id ${name})
  if(TARGET swarm_api)
    list(FILTER ARG_PROTOCOL EXCLUDE REGEX "^swarmd/v1/") # swarm_api has them
  endif()
  set(protocol "")
  if(ARG_PROTOCOL)
    swarm_generate_protocol(${id} ${CMAKE_CURRENT_SOURCE_DIR}/proto ${ARG_PROTOCOL})
    list(APPEND ARG_LINK ${id}_protocol)
    set(protocol ${CMAKE_CURRENT_BINARY_DIR}/${id}_protocol.cpp $<TARGET_OBJECTS:${id}_protocol>)
  endif()
  # A plugin of one file has no logic to link apart from its descriptor.
  set(visibility INTERFACE)
  if(ARG_SOURCES)
    set(visibility PUBLIC)
    add_library(${id}_lib STATIC ${ARG_SOURCES})
    target_link_libraries(${id}_lib PRIVATE swarm_warnings)
    swarm_plugin_properties(${id}_lib)
  else()
    add_library(${id}_lib INTERFACE)
  endif()
  target_include_directories(${id}_lib ${visibility} ${CMAKE_CURRENT_SOURCE_DIR}/src)
  target_link_libraries(${id}_lib ${visibility} swarm::core ${ARG_LINK})

  # The descriptor alone, so that a simulation can link many plugins into one program.
  if(SWARM_BUILT_ONCE AND ARG_SOURCES)
    # In a unit with the logic, the plugin's headers are read once. Other builds keep it apart, because it
    # changes with the ABI's number.
    target_sources(${id}_lib PRIVATE plugin.cpp)
    add_library(${id}_descriptor OBJECT ${SWARM_EMPTY_SOURCE})
    set_target_properties(${id}_descriptor PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
  else()
    add_library(${id}_descriptor OBJECT plugin.cpp)
  endif()
  target_link_libraries(${id}_descriptor PUBLIC ${id}_lib PRIVATE swarm_warnings)
  swarm_plugin_properties(${id}_descriptor)

  file(CONFIGURE OUTPUT exports.map CONTENT "{ global: swarm_plugin_${id}; local: *; };\n")
  add_library(swarm_${id} MODULE $<TARGET_OBJECTS:${id}_descriptor> ${protocol})
  target_link_libraries(swarm_${id} PRIVATE ${id}_lib swarm_warnings)
  target_link_options(swarm_${id} PRIVATE -Wl,-z,nodelete -Wl,--undefined=swarm_plugin_${id}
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
    CXX_STANDARD 23 CXX_STANDARD_REQUIRED ON CXX_EXTENSIONS OFF CXX_SCAN_FOR_MODULES OFF
    POSITION_INDEPENDENT_CODE ON CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
endfunction()

function(swarm_add_test name)
  if(NOT SWARM_TESTS)
    return()
  endif()
  cmake_parse_arguments(ARG "ALONE;NO_MAIN;TSAN;WAITS" "LABEL;TIMEOUT" "SOURCES;LINK;INCLUDE;CASES;ENVIRONMENT" ${ARGN})
  set(program ${name})
  # The stage `memory` builds only its own suites, and not their neighbours.
  if(SWARM_SANITIZE STREQUAL "address" AND NOT name IN_LIST SWARM_MEMORY_SUITES)
    set(ARG_ALONE ON)
  endif()
  if(TARGET swarm_api AND NOT ARG_ALONE AND NOT ARG_NO_MAIN)
    swarm_share_program(${name} program SOURCES ${ARG_SOURCES} CASES ${ARG_CASES})
    set(command ${SWARM_TEST_OUTPUT_DIRECTORY}/${name})
  else()
    add_executable(${name} ${ARG_SOURCES})
    set(command $<TARGET_FILE:${name}>)
    if(NOT ARG_NO_MAIN)
      list(APPEND ARG_LINK GTest::gtest_main)
    endif()
  endif()
  target_link_libraries(${program} PRIVATE ${ARG_LINK} swarm::core GTest::gtest GTest::gmock swarm_warnings)
  target_include_directories(${program} PRIVATE ${ARG_INCLUDE})
  set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${SWARM_TEST_OUTPUT_DIRECTORY})
  # Tests that were written for an installed SDK may rely on these headers without including them.
  if(NOT TARGET swarm_api)
    foreach(header algorithm atomic chrono deque filesystem fstream functional iostream map memory mutex optional
        random set sstream string thread unordered_map utility variant vector gmock/gmock.h swarmkit/v1/objects.pb.h)
      target_compile_options(${program} PRIVATE "SHELL:-include ${header}")
    endforeach()
  endif()
  # A plugin that a suite builds loads only if it has the compiler of the core.
  list(PREPEND ARG_ENVIRONMENT CXX=${CMAKE_CXX_COMPILER})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 600)
  endif()
  set(labels ${ARG_LABEL})
  set(through "")
  if(ARG_WAITS)
    list(APPEND labels waits)
    set(through ${CMAKE_SOURCE_DIR}/tests/support/own-network)
  endif()
  add_test(NAME ${name} COMMAND ${through} ${command} --gtest_brief=1)
  if(ARG_LABEL MATCHES "^(unit|simulation|conformance|fuzz)$")
    list(APPEND labels asan)
    set_property(GLOBAL APPEND PROPERTY SWARM_ASAN_SUITES ${name})
    set_property(GLOBAL APPEND PROPERTY SWARM_UNIT_PROGRAMS ${name} ${program})
  else()
    set_property(GLOBAL APPEND PROPERTY SWARM_PROGRAM_SUITES ${name})
  endif()
  if(name IN_LIST SWARM_MEMORY_SUITES)
    list(APPEND labels memory)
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

# Registers the cases of a suite that match `filter` as the suite `variant`. `through` is a program that
# starts them, or empty.
function(swarm_add_variant suite variant through filter)
  list(TRANSFORM through PREPEND ${CMAKE_SOURCE_DIR}/)
  set(program ${SWARM_TEST_OUTPUT_DIRECTORY}/${variant})
  file(MAKE_DIRECTORY ${SWARM_TEST_OUTPUT_DIRECTORY})
  file(CREATE_LINK ${suite} ${program} SYMBOLIC)
  add_test(NAME ${variant} COMMAND ${through} ${program} --gtest_brief=1 --gtest_filter=${filter})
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
  swarm_add_variant(${suite} ${suite}_debians_kernel tools/support/virtual-machine "${filter}")
  set_tests_properties(${suite}_debians_kernel PROPERTIES
    LABELS emulated TIMEOUT 900 RUN_SERIAL ON SKIP_RETURN_CODE 77)
  set_property(TEST ${suite} APPEND PROPERTY ENVIRONMENT GTEST_FILTER=-${filter})
endfunction()
