# What must hold of every plugin that is built.
get_property(plugins GLOBAL PROPERTY SWARM_PLUGINS)
set(files)
foreach(plugin ${plugins})
  string(APPEND files "$<TARGET_FILE:${plugin}>,")
endforeach()
swarm_add_test(shipped_plugins_test LABEL loader WAITS LINK swarm_core_internal swarm_standard
  SOURCES shipped_plugins_test.cpp ENVIRONMENT "SWARM_PLUGIN_FILES=${files}")
if(plugins)
  add_dependencies(shipped_plugins_test ${plugins})
endif()
