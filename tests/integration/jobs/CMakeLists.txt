# Jobs of the real programs.
swarm_add_test(jobs_test LABEL integration WAITS TIMEOUT 300 SOURCES jobs_test.cpp LINK swarm_test_support)
