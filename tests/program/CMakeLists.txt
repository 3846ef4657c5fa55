# swarmd's commands that start no node, and starts that are refused.
swarm_add_test(refused_starts_test LABEL loader WAITS SOURCES refused_starts_test.cpp)
get_property(plugins GLOBAL PROPERTY SWARM_PLUGINS)
if(TARGET refused_starts_test)
  add_dependencies(refused_starts_test swarmd loader_test ${plugins})
endif()
