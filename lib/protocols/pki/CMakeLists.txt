# Certificates, keys, join tokens and the files of a node's identity.
swarm_add_library(swarm_pki
  SOURCES src/base36.cpp src/certificate.cpp src/chain.cpp src/csr.cpp src/key_file.cpp
          src/node_files.cpp src/openssl.cpp src/pem.cpp src/private_key.cpp src/root_ca.cpp
          src/sign.cpp src/text_keys.cpp src/web_server.cpp
  LINK swarm_basics OpenSSL::Crypto)
swarm_add_test(pki_test LABEL unit
  SOURCES tests/certificates_test.cpp tests/foreign_roots_test.cpp tests/key_file_test.cpp tests/text_keys_test.cpp
  LINK swarm_pki OpenSSL::Crypto)
swarm_add_test(pki_fuzz_test LABEL fuzz SOURCES tests/fuzz_test.cpp LINK swarm_pki)
