// Creates TLS certificates of the kind that protects a Docker Engine's TCP port.
#pragma once

#include <string>

namespace swarm::test {

// Uses openssl to write ca.pem to the folder, and NAME.pem and NAME-key.pem for each of server,
// client and stranger, valid for `ip`. The CA has not signed the stranger's certificate. Returns
// whether it succeeded.
bool MakeCertificates(const std::string& folder, const std::string& ip);

}  // namespace swarm::test
