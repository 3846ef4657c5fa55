# The command that tests an executor in another language. Its users have no compiler, so it is
# installed with swarmd itself.
swarm_add_library(swarm_program_rig SOURCES program_rig.cpp
  LINK swarm_executor_conformance_rigs swarm_core_internal)
target_include_directories(swarm_program_rig PUBLIC . ../fakes/include)

add_executable(swarm-executor-conformance main.cpp program_suite.cpp)
target_link_libraries(swarm-executor-conformance PRIVATE swarm_program_rig swarm_executor_conformance
  executor_external_descriptor GTest::gmock swarm_warnings)
set_target_properties(swarm-executor-conformance PROPERTIES
  INSTALL_RPATH "$ORIGIN/../${CMAKE_INSTALL_LIBDIR}")
install(TARGETS swarm-executor-conformance RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
