# The production binding of the runtime, and what every binding shares.
target_sources(swarm_core PRIVATE
  files.cpp linux_files.cpp loop_owner.cpp loop_queue.cpp process_end.cpp production.cpp thread_pool.cpp
  timer_queue.cpp)
swarm_add_test(runtime_test LABEL unit TSAN
  SOURCES tests/loop_contract_test.cpp tests/file_contract_test.cpp tests/process_end_test.cpp
  LINK swarm_core_internal)
