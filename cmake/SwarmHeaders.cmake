# Precompiled headers. Every target that uses the core gets one of three sets, unless it has the property
# DISABLE_PRECOMPILE_HEADERS. A change of a header that is named here compiles nearly everything again.
set(SWARM_HEADERS_narrow
  algorithm array atomic charconv chrono condition_variable deque filesystem functional map memory mutex
  optional ranges set span sstream string thread unordered_map unordered_set utility variant vector fmt/core.h
  swarmkit/v1/objects.pb.h swarm/bind.h swarm/files.h swarm/plugin.h swarm/rpc_typed.h swarm/store.h)
set(SWARM_HEADERS_wide ${SWARM_HEADERS_narrow}
  future nlohmann/json.hpp google/protobuf/util/message_differencer.h swarmkit/v1/control.pb.h)
# clang reads only what a source uses. g++ spends time on every header, in every source.
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  list(APPEND SWARM_HEADERS_wide fstream random
    swarmkit/v1/ca.pb.h swarmkit/v1/dispatcher.pb.h swarmkit/v1/logbroker.pb.h swarmkit/v1/raft.pb.h
    swarmkit/v1/snapshot.pb.h swarmkit/v1/watch.pb.h
    swarm/component.h swarm/consensus.h swarm/executor.h swarm/metrics.h swarm/network.h swarm/simulation.h)
endif()
set(SWARM_HEADERS_test ${SWARM_HEADERS_wide} gmock/gmock.h gtest/gtest.h)

# swarm_use_wide_headers(<target> ...): targets that use JSON or the control API in most of their units.
function(swarm_use_wide_headers)
  set_target_properties(${ARGN} PROPERTIES SWARM_WIDE_HEADERS ON)
endfunction()

# The libraries whose headers a target may include.
function(swarm_visible_libraries out target)
  get_property(pending TARGET ${target} PROPERTY LINK_LIBRARIES)
  set(found ${target})
  while(pending)
    list(POP_BACK pending library)
    if(TARGET "${library}" AND NOT library IN_LIST found)
      list(APPEND found ${library})
      get_property(more TARGET ${library} PROPERTY INTERFACE_LINK_LIBRARIES)
      list(APPEND pending ${more})
    endif()
  endwhile()
  set(${out} ${found} PARENT_SCOPE)
endfunction()

# What must be equal in the target that precompiles headers and in those that use them.
function(swarm_add_header_options target)
  set_target_properties(${target} PROPERTIES SWARM_PRECOMPILED ON)
  if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
    target_compile_options(${target} PRIVATE -pthread "SHELL:-Xclang -fno-pch-timestamp")
  else()
    target_compile_options(${target} PRIVATE -fpch-preprocess) # ccache asks for it
  endif()
  # The ABI's number changes often. A source that needs it includes swarm/fingerprint.h itself.
  target_compile_definitions(${target} PRIVATE SWARM_NO_DESCRIPTOR)
endfunction()

function(swarm_add_header_provider name set optimised)
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${SWARM_EMPTY_SOURCE})
  # It does not link the core, which uses it.
  target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR}/core/include)
  target_link_libraries(${name} PRIVATE swarm::api PkgConfig::absl fmt::fmt swarm_warnings)
  if(set STREQUAL test)
    target_link_libraries(${name} PRIVATE GTest::gtest GTest::gmock)
  endif()
  swarm_add_header_options(${name})
  list(TRANSFORM SWARM_HEADERS_${set} REPLACE ".+" "<\\0>" OUTPUT_VARIABLE headers)
  target_precompile_headers(${name} PRIVATE ${headers})
  set_property(TARGET ${name} PROPERTY CXX_COMPILER_LAUNCHER ${CMAKE_SOURCE_DIR}/cmake/compile-header)
  if(optimised)
    swarm_optimise(${name})
    swarm_optimise_for_tests(${name})
  endif()
endfunction()

# swarm_precompile_headers(<target> ...): chooses the set of each target by what it links.
function(swarm_precompile_headers)
  foreach(target ${ARGN})
    foreach(property TYPE DISABLE_PRECOMPILE_HEADERS SWARM_WIDE_HEADERS SWARM_OPTIMISED)
      get_target_property(${property} ${target} ${property})
    endforeach()
    swarm_visible_libraries(libraries ${target})
    if(TYPE MATCHES "INTERFACE|UTILITY" OR DISABLE_PRECOMPILE_HEADERS OR NOT swarm_core IN_LIST libraries)
      continue()
    endif()
    if(SWARM_TESTS AND GTest::gtest IN_LIST libraries)
      set(set test)
    elseif(SWARM_WIDE_HEADERS OR CMAKE_CXX_COMPILER_ID MATCHES "Clang")
      set(set wide)
    else()
      set(set narrow)
    endif()
    set(provider swarm_${set}_headers)
    if(SWARM_OPTIMISED)
      string(APPEND provider _optimised)
    endif()
    if(NOT TARGET ${provider})
      swarm_add_header_provider(${provider} ${set} ${SWARM_OPTIMISED})
    endif()
    swarm_add_header_options(${target})
    target_precompile_headers(${target} REUSE_FROM ${provider})
  endforeach()
endfunction()
