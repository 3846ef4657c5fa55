cmake_minimum_required(VERSION 4.4)
project(feature-template LANGUAGES CXX)
find_package(swarmd 0.5 REQUIRED)
swarm_add_plugin(feature-template PROTOCOL example/expiry.proto LINK swarm::kit)

# Its test needs GoogleTest. Run it with: ctest --test-dir build
find_package(GTest)
if(GTest_FOUND)
  swarm_use_sdk(fakes)
  swarm_add_test(feature_test LABEL unit SOURCES tests/feature_test.cpp
    LINK feature_template_descriptor swarm_fakes)
endif()
