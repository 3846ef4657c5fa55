# The command that tests an executor in another language. Its users have no compiler, so it is
# installed with swarmd itself.
swarm_add_library(swarm_program_rig SOURCES program_rig.cpp
  LINK swarm_executor_conformance_rigs swarm_core_internal executor_external_lib)
target_include_directories(swarm_program_rig PUBLIC . ../sdk/fakes/include)

# Failures quote the protocol's file.
set(protocol ${CMAKE_SOURCE_DIR}/plugins/executor-external/proto/swarm_executor.proto)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${protocol})
file(READ ${protocol} protocol_text)
file(CONFIGURE OUTPUT protocol_text.inc CONTENT "R\"proto(@protocol_text@)proto\"\n" @ONLY)

add_executable(swarm-executor-conformance main.cpp calls_suite.cpp fields_suite.cpp program_suite.cpp
  reboot.cpp rules.cpp)
target_include_directories(swarm-executor-conformance PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(swarm-executor-conformance PRIVATE swarm_program_rig swarm_executor_conformance
  executor_external_descriptor GTest::gmock swarm_warnings)
swarm_install_program(swarm-executor-conformance)
