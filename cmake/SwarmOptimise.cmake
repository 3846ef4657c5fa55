# Which code is optimised more than the rest. swarm_optimise, for whole targets, is in SwarmTargets.cmake.

# swarm_optimise_sources(<target> <pattern> ...): as swarm_optimise, for the sources that match.
function(swarm_optimise_sources target)
  foreach(pattern ${ARGN})
    file(GLOB_RECURSE sources ${pattern})
    if(NOT sources)
      message(FATAL_ERROR "No source of ${target} matches ${pattern}")
    elseif(SWARM_BUILT_ONCE)
      set_property(TARGET ${target} APPEND PROPERTY SWARM_OPTIMISED_SOURCES ${sources})
    endif()
  endforeach()
endfunction()

# swarm_optimise_for_tests(<target> ...): targets that the preset `dev` compiles with -O1, because that
# saves the suites more time than it costs the build.
function(swarm_optimise_for_tests)
  if(CMAKE_BUILD_TYPE STREQUAL "Debug" AND NOT SWARM_SANITIZE)
    set_target_properties(${ARGN} PROPERTIES SWARM_OPTIMISED ON)
    set_property(TARGET ${ARGN} APPEND PROPERTY COMPILE_OPTIONS -O1)
  endif()
endfunction()
