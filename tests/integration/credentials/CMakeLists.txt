# Tokens, keys and logins through the real programs: how they are read, and where they stay.
swarm_add_test(credentials_test LABEL integration WAITS TIMEOUT 300 SOURCES credentials_test.cpp
  LINK swarm_test_support)
