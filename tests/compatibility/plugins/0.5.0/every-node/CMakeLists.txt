cmake_minimum_required(VERSION 4.4)
project(every-node-template LANGUAGES CXX)
find_package(swarmd 0.5 REQUIRED)
swarm_add_plugin(every-node-template PROTOCOL example/reboots.proto LINK swarm::kit)

# Its test needs GoogleTest. Run it with: ctest --test-dir build
find_package(GTest)
if(GTest_FOUND)
  swarm_use_sdk(fakes)
  swarm_add_test(every_node_test LABEL unit SOURCES tests/every_node_test.cpp
    LINK every_node_template_descriptor swarm_fakes)
endif()
