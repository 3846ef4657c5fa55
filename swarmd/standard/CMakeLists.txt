# The standard set of plugins, which swarmd hands to the core. tests/repository/plugins tests it.
file(READ plugins.yaml yaml)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS plugins.yaml)
file(CONFIGURE OUTPUT plugins.yaml.inc CONTENT "R\"yaml(@yaml@)yaml\"\n" @ONLY)
swarm_add_library(swarm_standard SOURCES src/standard_set.cpp LINK swarm_core_internal)
target_include_directories(swarm_standard PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
