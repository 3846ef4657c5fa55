# swarmd's commands that start no node, and starts that are refused.
swarm_add_test(refused_starts_test LABEL loader WAITS SOURCES refused_starts_test.cpp)
get_property(plugins GLOBAL PROPERTY SWARM_PLUGINS)
if(TARGET refused_starts_test)
  add_dependencies(refused_starts_test swarmd loader_test ${plugins})
endif()

add_test(NAME own_plugins_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/own_plugins_test.py)
set_tests_properties(own_plugins_test PROPERTIES LABELS "loader;waits" TIMEOUT 300
  ENVIRONMENT SWARM_BUILD_DIR=${CMAKE_BINARY_DIR})
