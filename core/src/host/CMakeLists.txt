# The plugin host: registry of plugins, order of their units, scopes.
target_sources(swarm_core PRIVATE
  descriptor.cpp elf.cpp host.cpp nearest.cpp order.cpp plan.cpp protocol.cpp registry.cpp runner.cpp)
swarm_add_test(host_test LABEL unit TSAN LINK swarm_core_internal
  SOURCES tests/plan_test.cpp tests/protocol_test.cpp tests/scope_test.cpp)
if(SWARM_TESTS)
  add_subdirectory(tests/loader)
endif()
