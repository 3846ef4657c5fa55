// Certificates as people make them for a Docker Engine.
#pragma once

#include <string>

namespace swarm::test {

// Writes to the folder, with openssl: the authority ca.pem, and for each of server, client and
// stranger a NAME.pem and a NAME-key.pem, valid for `ip`. The authority has not signed the
// stranger's. Whether that worked.
bool MakeCertificates(const std::string& folder, const std::string& ip);

}  // namespace swarm::test
