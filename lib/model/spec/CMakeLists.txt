# What specifications mean: to the control API, which shows them, to the parts that act on them, and
# to those who write them.
swarm_add_library(swarm_spec
  SOURCES src/defaults.cpp src/payload_version.cpp src/up_to_date.cpp src/version.cpp src/warnings.cpp
          src/placement.cpp src/volumes.cpp src/generic_resources.cpp src/tmpfs.cpp src/logins.cpp
          src/limits.cpp src/server.cpp src/validation.cpp
          src/label_warnings.cpp src/releases.cpp src/image_pins.cpp src/image_renewal.cpp
          src/released_image.cpp src/removed_objects.cpp
  LINK swarm_base swarm_constraint swarm_conditions swarm_model OpenSSL::Crypto)
target_link_libraries(swarm_spec PRIVATE swarm_domains swarm_mesh swarm_registry)
# Only those who use logins get the registry's code into their programs.
swarm_compile_alone(swarm_spec src/logins.cpp)
# The allocator needs only this.
swarm_compile_alone(swarm_spec src/limits.cpp)
# Only the control API and swarmctl need this.
swarm_compile_alone(swarm_spec src/validation.cpp)
# Only the control API and its clients need this.
swarm_compile_alone(swarm_spec src/label_warnings.cpp)
# Workers need only these.
swarm_compile_apart(swarm_spec src/generic_resources.cpp src/tmpfs.cpp)
if(SWARM_TESTS)
  add_library(swarm_spec_fields STATIC tests/support/spec_fields.cpp)
  target_include_directories(swarm_spec_fields PUBLIC tests/support)
  target_link_libraries(swarm_spec_fields PUBLIC swarm::api GTest::gtest PRIVATE swarm_warnings)
endif()
swarm_add_test(spec_test LABEL unit
  SOURCES tests/up_to_date_test.cpp tests/warnings_test.cpp tests/placement_test.cpp
          tests/volumes_test.cpp tests/generic_resources_test.cpp tests/tmpfs_test.cpp
          tests/payload_version_test.cpp tests/spec_fields_test.cpp
          tests/label_warnings_test.cpp
  LINK swarm_domains swarm_mesh swarm_spec swarm_spec_fields swarm_consensus swarm_fakes)
