# The templates of the previous release and its tests of them, all unchanged. Plugins written against
# that release must compile and pass the conformance suites of this version.
file(GLOB plugins CONFIGURE_DEPENDS */*/plugin.cpp)
file(GLOB sources CONFIGURE_DEPENDS */tests/*.cpp */*/tests/*.cpp)

set(libraries)
foreach(plugin ${plugins})
  cmake_path(GET plugin PARENT_PATH folder)
  cmake_path(GET folder FILENAME role)
  set(object swarm_released_${role})
  add_library(${object} OBJECT ${plugin})
  target_link_libraries(${object} PUBLIC swarm::core PRIVATE swarm_warnings)
  file(GLOB_RECURSE protocols RELATIVE ${folder}/proto ${folder}/proto/*.proto)
  if(protocols)
    swarm_generate_protocol(${object} ${folder}/proto ${protocols})
    target_link_libraries(${object} PUBLIC ${object}_protocol swarm::kit)
  endif()
  # Precompiled headers would hide it if a header of the SDK included less than it did.
  set_target_properties(${object} PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
  list(APPEND libraries ${object})
  if(TARGET swarm_${role}_conformance)
    list(APPEND libraries swarm_${role}_conformance)
  endif()
endforeach()
swarm_add_test(compatibility_templates_test LABEL conformance SOURCES ${sources}
  LINK ${libraries} swarm_fakes swarm_core_internal)
