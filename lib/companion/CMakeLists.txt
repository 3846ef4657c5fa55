# Finds the small programs that come with plugins.
swarm_add_library(swarm_companion SOURCES src/program.cpp LINK ${CMAKE_DL_LIBS})
