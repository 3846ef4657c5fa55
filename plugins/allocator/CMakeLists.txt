swarm_add_plugin(allocator
  SOURCES src/address.cpp src/allocator.cpp src/attachments.cpp src/ledger.cpp src/networks.cpp src/ports.cpp
          src/domain_ports.cpp src/round.cpp)
target_link_libraries(allocator_lib PUBLIC swarm_basics swarm_domains swarm_mesh PRIVATE swarm_constraint swarm_model swarm_spec)
swarm_add_test(allocator_test LABEL unit
  SOURCES tests/allocator_test.cpp tests/networks_test.cpp
  LINK allocator_lib swarm_fakes)
swarm_add_test(attachments_test LABEL unit SOURCES tests/attachments_test.cpp
  LINK allocator_lib swarm_test_manager)
