cmake_minimum_required(VERSION 4.4)
project(placement-template LANGUAGES CXX)
find_package(swarmd REQUIRED)
swarm_add_plugin(placement-template)

# Its test needs GoogleTest. Run it with: ctest --test-dir build
find_package(GTest)
if(GTest_FOUND)
  swarm_use_sdk(fakes conformance/placement)
  swarm_add_test(placement_test LABEL unit SOURCES tests/placement_test.cpp
    LINK placement_template_descriptor swarm_fakes swarm_placement_conformance)
endif()
