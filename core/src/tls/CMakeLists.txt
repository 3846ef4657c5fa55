# Sources of this folder: target_sources(swarm_core PRIVATE ...)
target_sources(swarm_core PRIVATE connection.cpp context.cpp dial.cpp forwarder.cpp gate.cpp
  greeting.cpp hello_queue.cpp io_thread.cpp openssl.cpp piped_connection.cpp served_connection.cpp
  sockets.cpp unfinished.cpp verify.cpp self_signed.cpp)

# Certificates for tests, made with OpenSSL alone.
if(SWARM_TESTS)
  add_library(swarm_test_pki STATIC tests/test_pki.cpp openssl.cpp)
  target_include_directories(swarm_test_pki PUBLIC tests)
  target_link_libraries(swarm_test_pki
    PUBLIC swarm_core_internal OpenSSL::SSL OpenSSL::Crypto PRIVATE swarm_warnings)
endif()
# The tested files are not exported by the core, so the test has its own.
swarm_add_test(tls_verify_test LABEL unit
  SOURCES tests/verify_test.cpp context.cpp verify.cpp LINK swarm_test_pki)
swarm_add_test(tls_queues_test LABEL unit TSAN
  SOURCES tests/hello_queue_test.cpp tests/io_thread_test.cpp tests/dial_test.cpp
          dial.cpp hello_queue.cpp io_thread.cpp sockets.cpp
  LINK swarm_core_internal swarm_basics)
