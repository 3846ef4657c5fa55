# Loading a hundred shared libraries would take most of the time of a command. So a release links the core,
# gRPC and protobuf into swarmctl, and loads libcurl and libarchive only when they are needed. OpenSSL and
# the other libraries that Debian updates for security stay shared.
pkg_check_modules(grpc_plain QUIET grpc++_unsecure)
# Only mold takes a symbol from an archive that stands before the code that needs it.
if(NOT SWARM_MOLD OR NOT grpc_plain_FOUND OR NOT CMAKE_SIZEOF_VOID_P EQUAL 8)
  return()
endif()
set(names ${grpc_plain_STATIC_LIBRARIES})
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

set(lazy lazy_archive.cpp ${PROJECT_SOURCE_DIR}/lib/http/src/client/lazy_curl.cpp)
target_sources(swarmctl PRIVATE ${lazy} $<TARGET_OBJECTS:swarm_core> $<TARGET_OBJECTS:swarm_api>)
set_source_files_properties(${lazy} TARGET_DIRECTORY swarmctl PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_link_options(swarmctl PRIVATE $<TARGET_PROPERTY:swarm_api,LINK_OPTIONS> -Wl,--as-needed,--gc-sections)
target_link_libraries(swarmctl PRIVATE ${archives} cares z spdlog::spdlog OpenSSL::SSL PkgConfig::nghttp2)
