# Loading a hundred shared libraries would take most of the time of a command. So the core, gRPC and protobuf
# are linked into swarmctl, which loads libcurl and libarchive only when they are needed. OpenSSL and the
# other libraries that Debian updates for security stay shared.

# pkg_check_modules would ask a dozen questions, and each takes seconds with Abseil's many libraries.
if(NOT SWARM_GRPC_LIBRARIES)
  execute_process(COMMAND ${PKG_CONFIG_EXECUTABLE} --static --libs-only-l grpc++_unsecure
    OUTPUT_VARIABLE flags OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  set(SWARM_GRPC_LIBRARIES "${flags}" CACHE INTERNAL "")
endif()
# Only mold takes a symbol from an archive that stands before the code that needs it.
if(NOT SWARM_MOLD OR NOT SWARM_GRPC_LIBRARIES OR NOT CMAKE_SIZEOF_VOID_P EQUAL 8)
  return()
endif()
string(REGEX REPLACE " *-l" ";" names "${SWARM_GRPC_LIBRARIES}")
list(FILTER names INCLUDE REGEX "^(grpc|gpr|absl_)")
list(REMOVE_DUPLICATES names)
set(archives "")
foreach(name ${names} address_sorting upb protobuf re2 yaml-cpp boost_filesystem)
  find_library(SWARM_STATIC_${name} lib${name}.a)
  mark_as_advanced(SWARM_STATIC_${name})
  if(NOT SWARM_STATIC_${name})
    message(STATUS "There is no lib${name}.a, so swarmctl starts more slowly")
    return()
  endif()
  list(APPEND archives ${SWARM_STATIC_${name}})
endforeach()

# A newer RE2 needs more of Abseil than gRPC names. The linker takes only what is used.
cmake_path(GET SWARM_STATIC_re2 PARENT_PATH folder)
file(GLOB abseil ${folder}/libabsl_*.a)
list(FILTER abseil EXCLUDE REGEX "test|mock|matchers")
if(abseil MATCHES log_internal_message)
  list(APPEND archives ${abseil})
endif()

set(lazy lazy_archive.cpp ${PROJECT_SOURCE_DIR}/lib/protocols/http/src/client/lazy_curl.cpp)
target_sources(swarmctl PRIVATE ${lazy} $<TARGET_OBJECTS:swarm_core> $<TARGET_OBJECTS:swarm_api>)
set_source_files_properties(${lazy} TARGET_DIRECTORY swarmctl PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_link_options(swarmctl PRIVATE $<TARGET_PROPERTY:swarm_api,LINK_OPTIONS> -Wl,--as-needed,--gc-sections)
target_link_libraries(swarmctl PRIVATE ${archives} cares z spdlog::spdlog OpenSSL::SSL PkgConfig::nghttp2)
