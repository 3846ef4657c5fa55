# Complete plugins to start from. They build outside this tree against the installed package; here
# they are only compiled into the test that holds them to their contracts.
foreach(role executor network proxy consensus component placement admission feature every-node)
  install(DIRECTORY ${role} DESTINATION share/swarmd/templates COMPONENT headers)
  if(SWARM_TESTS)
    add_library(swarm_template_${role} OBJECT ${role}/plugin.cpp)
    target_link_libraries(swarm_template_${role} PUBLIC swarm::core PRIVATE swarm_warnings)
    set_target_properties(swarm_template_${role} PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
  endif()
endforeach()
if(SWARM_TESTS)
  swarm_generate_protocol(feature_template ${CMAKE_CURRENT_SOURCE_DIR}/feature/proto example/expiry.proto)
  target_link_libraries(swarm_template_feature PUBLIC feature_template_protocol swarm::kit)
  swarm_generate_protocol(every_node_template ${CMAKE_CURRENT_SOURCE_DIR}/every-node/proto example/reboots.proto)
  target_link_libraries(swarm_template_every-node PUBLIC every_node_template_protocol swarm::kit)
  swarm_add_test(templates_test LABEL conformance
    SOURCES tests/host_test.cpp tests/templates_test.cpp component/tests/component_test.cpp
    network/tests/network_test.cpp placement/tests/placement_test.cpp admission/tests/admission_test.cpp
    feature/tests/feature_test.cpp every-node/tests/every_node_test.cpp
    LINK swarm_template_every-node
         swarm_template_feature swarm_template_admission swarm_template_executor swarm_template_network swarm_template_proxy swarm_template_consensus
         swarm_template_component swarm_template_placement swarm_fakes swarm_consensus_conformance
         swarm_executor_conformance swarm_network_conformance swarm_placement_conformance
         swarm_proxy_conformance swarm_core_internal)
endif()

install(DIRECTORY admission-python DESTINATION share/swarmd/templates USE_SOURCE_PERMISSIONS
  PATTERN __pycache__ EXCLUDE)

# The executor in Python needs no compiler, so it is installed with swarmd itself. Tests run the copy
# in the build folder, which has the generated code.
set(protocol ${CMAKE_SOURCE_DIR}/plugins/executor-external/proto)
set(python ${CMAKE_BINARY_DIR}/templates/executor-python)
set(sources README.md commands.py executor.py isolation.py stack.yaml supervisor.py)
list(TRANSFORM sources PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/executor-python/)
add_custom_command(OUTPUT ${python}/swarm_executor_pb2.py
  COMMAND ${CMAKE_COMMAND} -E make_directory ${python}
  COMMAND ${CMAKE_COMMAND} -E copy ${sources} ${protocol}/swarm_executor.proto ${python}
  COMMAND protobuf::protoc --proto_path=${python} --python_out=${python} --pyi_out=${python}
          ${python}/swarm_executor.proto
  DEPENDS ${sources} ${protocol}/swarm_executor.proto
  COMMENT "Assembling the template executor-python")
add_custom_target(swarm_template_python ALL DEPENDS ${python}/swarm_executor_pb2.py)
install(PROGRAMS ${python}/executor.py DESTINATION share/swarmd/templates/executor-python)
install(DIRECTORY ${python} DESTINATION share/swarmd/templates
  PATTERN executor.py EXCLUDE PATTERN __pycache__ EXCLUDE)
