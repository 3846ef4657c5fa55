# The suite with real programs that every ./test runs. It needs no test program, and no server but ours.
swarm_add_namespace_test(smoke_test smoke_test.py smoke)
