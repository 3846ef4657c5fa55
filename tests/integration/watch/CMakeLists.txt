# Watching a real manager, also with gRPC's own Python client where that is installed.
swarm_add_test(watch_client_test LABEL integration WAITS TIMEOUT 300 SOURCES watch_client_test.cpp
  LINK swarm_test_support)
