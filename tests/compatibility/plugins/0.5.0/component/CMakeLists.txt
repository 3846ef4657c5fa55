cmake_minimum_required(VERSION 4.4)
project(component-template LANGUAGES CXX)
find_package(swarmd REQUIRED)
swarm_add_plugin(component-template)

# Its test needs GoogleTest. Run it with: ctest --test-dir build
find_package(GTest)
if(GTest_FOUND)
  swarm_use_sdk(fakes)
  swarm_add_test(component_test LABEL unit SOURCES tests/component_test.cpp
    LINK component_template_descriptor swarm_fakes)
endif()
