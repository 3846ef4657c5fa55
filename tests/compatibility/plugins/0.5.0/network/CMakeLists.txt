cmake_minimum_required(VERSION 4.4)
project(network-template LANGUAGES CXX)
find_package(swarmd REQUIRED)
swarm_add_plugin(network-template)

# Its test needs GoogleTest, and root. Run it with: ctest --test-dir build
find_package(GTest)
if(GTest_FOUND)
  swarm_use_sdk(fakes conformance/network)
  swarm_add_test(network_test LABEL conformance SOURCES tests/network_test.cpp
    LINK network_template_descriptor swarm_fakes swarm_network_conformance)
endif()
