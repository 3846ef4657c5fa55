# The cluster's objects, in memory, durable through consensus.
swarm_add_plugin(store
  SOURCES src/index.cpp src/landing.cpp src/numbers.cpp src/object.cpp src/pipeline.cpp src/store_impl.cpp
          src/snapshot.cpp src/table.cpp src/transaction.cpp src/watchers.cpp src/wire.cpp
  LINK swarm_task_wire)
target_link_libraries(store_lib PRIVATE swarm_basics swarm_wal)

if(SWARM_TESTS)
  swarm_add_test(store_tree_test LABEL unit SOURCES tests/tree_test.cpp LINK store_lib)
  swarm_add_test(store_memory_test LABEL unit
    SOURCES tests/any_text_test.cpp tests/memory_test.cpp tests/large_steps_test.cpp tests/queries_test.cpp
            tests/turns_test.cpp
    LINK store_lib swarm_fakes swarm_test_support)
  swarm_add_test(store_threads_test LABEL unit TSAN
    SOURCES tests/threads_test.cpp LINK store_lib swarm_fakes swarm_core_internal)
  swarm_add_test(store_conformance_test LABEL conformance CASES */StoreSuite.*
    SOURCES tests/conformance_test.cpp LINK store_lib swarm_store_conformance)
endif()
