# All generated protocol code, once, in one shared library: a second copy of a generated file in
# a process makes protobuf abort.
# That includes the package swarmd.v1 of our plugins, which released plugins link here.
file(GLOB sources CONFIGURE_DEPENDS
  proto/etcd/*.proto proto/*/v1/*.proto ${PROJECT_SOURCE_DIR}/plugins/*/proto/swarmd/v1/*.proto)

# One command for each file, so that a change compiles only the sources that use that file.
set(generated)
set(calls)
set(names)
set(with_commands)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${sources})
foreach(source ${sources})
  string(REGEX MATCH "^(.*/proto)/((.*)/[^/]*)\\.proto$" matched ${source})
  set(folder ${CMAKE_MATCH_1})
  set(proto ${CMAKE_MATCH_2}.proto)
  set(stem ${CMAKE_CURRENT_BINARY_DIR}/${CMAKE_MATCH_2})
  install(FILES ${source} DESTINATION share/swarmd/proto/${CMAKE_MATCH_3} COMPONENT headers)
  list(APPEND generated ${stem}.pb.cc)
  string(APPEND names "    \"${proto}\",\n")
  file(STRINGS ${source} has_commands REGEX "swarm.sdk.commands")
  if(has_commands)
    string(APPEND with_commands "    \"${proto}\",\n")
  endif()
  add_custom_command(
    OUTPUT ${stem}.pb.cc ${stem}.pb.h
    COMMAND protobuf::protoc --proto_path=${folder} --proto_path=${SWARM_PROTO_DIR}
            --cpp_out=dllexport_decl=SWARM_API_EXPORT:${CMAKE_CURRENT_BINARY_DIR}
            --dependency_out=${stem}.d ${source}
    DEPENDS ${source}
    DEPFILE ${stem}.d
    COMMENT "Generating the code of ${proto}")
  file(STRINGS ${source} has_services REGEX "^service ")
  if(has_services)
    swarm_generate_calls(${source} ${stem})
    list(APPEND calls ${stem}.calls.h)
  endif()
endforeach()
# Protobuf cannot list the files that a program has.
file(CONFIGURE OUTPUT api_files.h CONTENT
  "#pragma once\nnamespace swarm {\ninline constexpr const char* kApiFiles[] = {\n${names}};
inline constexpr const char* kApiFilesWithCommands[] = {\n${with_commands}};\n}\n")

add_library(swarm_api SHARED ${generated} ${calls} src/any_text.cpp)
add_library(swarm::api ALIAS swarm_api)
target_include_directories(swarm_api SYSTEM PUBLIC
  $<BUILD_INTERFACE:${CMAKE_CURRENT_BINARY_DIR}>
  $<INSTALL_INTERFACE:include/swarm/api>)
target_link_libraries(swarm_api PUBLIC protobuf::libprotobuf)
target_compile_definitions(swarm_api PUBLIC
  "SWARM_API_EXPORT=__attribute__((visibility(\"default\")))")
target_compile_options(swarm_api PRIVATE -w -g0 INTERFACE ${SWARM_LIBRARY_OPTIONS})
target_link_options(swarm_api INTERFACE ${SWARM_LIBRARY_OPTIONS})
# It is not instrumented, like the protobuf library that it works with: that would take longer than
# all of our own code.
get_target_property(options swarm_api COMPILE_OPTIONS)
list(FILTER options EXCLUDE REGEX "sanitize|-fno-omit-frame-pointer")
set_target_properties(swarm_api PROPERTIES COMPILE_OPTIONS "${options}")
# What protobuf checks texts with is replaced by src/any_text.cpp; any_text_test notices when a newer
# protobuf names these functions otherwise.
target_link_options(swarm_api PRIVATE
  -Wl,--wrap=_ZN6google8protobuf8internal10VerifyUTF8ENS0_20stringpiece_internal11StringPieceEPKc
  -Wl,--wrap=_ZN6google8protobuf8internal14WireFormatLite16VerifyUtf8StringEPKciNS2_9OperationES4_)
set_target_properties(swarm_api PROPERTIES VERSION ${PROJECT_VERSION} SOVERSION 0 EXPORT_NAME api
  CXX_VISIBILITY_PRESET default UNITY_BUILD OFF)

# Compiles the generated files that match, and that are in no unit yet, together. They all have two local
# names in common, which the unit replaces.
function(add_generated_unit name pattern)
  set(text "#include <google/protobuf/generated_message_reflection.h>\n")
  foreach(source ${generated})
    file(RELATIVE_PATH file ${CMAKE_CURRENT_BINARY_DIR} ${source})
    if(file MATCHES "${pattern}")
      list(REMOVE_ITEM generated ${source})
      string(MAKE_C_IDENTIFIER ${file} id)
      foreach(local schemas file_default_instances)
        string(APPEND text "#undef ${local}\n#define ${local} ${local}_${id}\n")
      endforeach()
      string(APPEND text "#include \"${file}\"\n")
    endif()
  endforeach()
  file(CONFIGURE OUTPUT ${name}.cc CONTENT "${text}" @ONLY)
  target_sources(swarm_api PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/${name}.cc)
  set(generated ${generated} PARENT_SCOPE)
endfunction()
set_source_files_properties(${generated} PROPERTIES HEADER_FILE_ONLY ON)
add_generated_unit(stored "^swarmkit/v1/(objects|specs|types)")
add_generated_unit(own "^(sdk|swarmd)/")
add_generated_unit(upstream ".")
# Every write copies, measures and encodes the stored messages. Without -O2 each look at a list is a call.
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/stored.cc PROPERTIES
  COMPILE_OPTIONS "$<IF:$<CONFIG:Release>,${SWARM_OPTIMISE_OPTIONS},-O1>;-fno-semantic-interposition")

install(TARGETS swarm_api EXPORT swarmd LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR}
  COMPONENT libraries NAMELINK_COMPONENT headers)
install(DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/swarmkit ${CMAKE_CURRENT_BINARY_DIR}/etcd
        ${CMAKE_CURRENT_BINARY_DIR}/swarmd ${CMAKE_CURRENT_BINARY_DIR}/sdk
  DESTINATION include/swarm/api COMPONENT headers FILES_MATCHING PATTERN "*.pb.h" PATTERN "*.calls.h")

swarm_add_test(wire_test LABEL unit SOURCES tests/wire_test.cpp
  ENVIRONMENT "SWARM_WIRE_GOLDEN=${CMAKE_CURRENT_SOURCE_DIR}/tests/wire.golden")
swarm_add_test(any_text_test LABEL unit SOURCES tests/any_text_test.cpp)
