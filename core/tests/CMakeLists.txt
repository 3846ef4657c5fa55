# The interface that plugins are built against does not change unnoticed.
swarm_add_test(abi_test LABEL unit SOURCES abi_test.cpp)
swarm_add_test(simulation_library_test LABEL loader WAITS SOURCES simulation_library_test.cpp LINK swarm_basics)
