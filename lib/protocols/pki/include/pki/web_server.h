// What a web server needs to get a certificate by ACME, and to serve with it.
#pragma once

#include <string>

#include "pki/certificate.h"
#include "pki/private_key.h"
#include "swarm/status.h"

namespace swarm::pki {

// A certificate request whose only name is `host`, a valid host name.
Result<std::string> MakeServerCsr(const PrivateKey& key, const std::string& host);

// The thumbprint of RFC 7638, in base64url. The key must be on P-256.
Result<std::string> JwkThumbprint(const PrivateKey& key);

// Whether OpenSSL serves it at security level 2, which is Debian's default.
bool MeetsSecurityLevel(const Certificate& certificate);

}  // namespace swarm::pki
