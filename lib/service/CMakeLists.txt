# What a service's specification means: to the control API, which shows it, to the orchestrator, and
# to those who write it.
swarm_add_library(swarm_service
  SOURCES src/defaults.cpp src/payload_version.cpp src/up_to_date.cpp src/version.cpp src/warnings.cpp
          src/placement.cpp src/logins.cpp
  LINK swarm_constraint swarm_gotext OpenSSL::Crypto)
target_link_libraries(swarm_service PRIVATE swarm_component swarm_registry)
# Only those who use logins get the registry's code into their programs.
swarm_compile_alone(swarm_service src/logins.cpp)
swarm_add_test(service_test LABEL unit
  SOURCES tests/up_to_date_test.cpp tests/warnings_test.cpp tests/placement_test.cpp
  LINK swarm_service)
