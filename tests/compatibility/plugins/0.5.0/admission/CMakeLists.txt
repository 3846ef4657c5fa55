cmake_minimum_required(VERSION 4.4)
project(admission-template LANGUAGES CXX)
find_package(swarmd REQUIRED)
swarm_add_plugin(admission-template)

# Its test needs GoogleTest. Run it with: ctest --test-dir build
find_package(GTest)
if(GTest_FOUND)
  swarm_use_sdk(fakes)
  swarm_add_test(admission_test LABEL unit SOURCES tests/admission_test.cpp
    LINK admission_template_descriptor swarm_fakes)
endif()
