# Coroutines on a loop, for plugins that make long sequences of calls.
swarm_add_library(swarm_coroutines SOURCES src/async.cpp)
swarm_optimise(swarm_coroutines)
swarm_add_test(coroutines_test LABEL unit TSAN SOURCES tests/async_test.cpp
  LINK swarm_coroutines swarm_core_internal)
swarm_add_test(awaited_calls_test LABEL unit SOURCES tests/calls_test.cpp
  LINK swarm_coroutines swarm_kit swarm_fakes)
