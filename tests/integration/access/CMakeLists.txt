# Access for people and jobs.
swarm_add_test(grants_test LABEL interop WAITS TIMEOUT 600 SOURCES grants_test.cpp LINK swarm_test_minted)
