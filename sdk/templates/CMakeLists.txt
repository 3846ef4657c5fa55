# Complete plugins to start from. They build outside this tree against the installed package; here
# they are only compiled into the test that holds them to their contracts.
foreach(role executor network proxy consensus component placement)
  install(DIRECTORY ${role} DESTINATION share/swarmd/templates COMPONENT headers)
  if(SWARM_TESTS)
    add_library(swarm_template_${role} OBJECT ${role}/plugin.cpp)
    target_link_libraries(swarm_template_${role} PUBLIC swarm::core PRIVATE swarm_warnings)
  endif()
endforeach()
if(SWARM_TESTS)
  swarm_add_test(templates_test LABEL conformance
    SOURCES tests/templates_test.cpp component/tests/component_test.cpp
    network/tests/network_test.cpp placement/tests/placement_test.cpp
    LINK swarm_template_executor swarm_template_network swarm_template_proxy swarm_template_consensus
         swarm_template_component swarm_template_placement swarm_fakes swarm_consensus_conformance
         swarm_executor_conformance swarm_network_conformance swarm_placement_conformance
         swarm_proxy_conformance)
endif()
