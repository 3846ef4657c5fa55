# The parts of bench/against-peers that need no peer.
add_test(NAME against_peers_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/against_peers_test.py)
set_tests_properties(against_peers_test PROPERTIES LABELS unit TIMEOUT 120)
