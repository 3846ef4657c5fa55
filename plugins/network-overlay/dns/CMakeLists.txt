# DNS messages. The C library reads and writes the names in them.
swarm_add_library(swarm_dns SOURCES src/message.cpp)
swarm_add_test(dns_test LABEL unit SOURCES tests/message_test.cpp LINK swarm_dns)
swarm_add_test(dns_fuzz_test LABEL fuzz SOURCES tests/fuzz_test.cpp LINK swarm_dns)
