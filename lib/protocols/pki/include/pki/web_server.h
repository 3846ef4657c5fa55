// What a web server needs to get a certificate by ACME, and to serve with it.
#pragma once

#include <string>

#include "pki/certificate.h"
#include "pki/private_key.h"
#include "swarm/status.h"

namespace swarm::pki {

// Returns a certificate request whose only name is `host`, which must be a valid host name.
Result<std::string> MakeServerCsr(const PrivateKey& key, const std::string& host);

// Returns the thumbprint of RFC 7638, in base64url. The key must be on P-256.
Result<std::string> JwkThumbprint(const PrivateKey& key);
// Returns the public key as a JSON Web Key.
Result<std::string> JwkOf(const PrivateKey& key);

std::string UnpaddedBase64Url(std::string_view bytes);
// These return the SHA-256 digest or a signature of RFC 7518, in unpadded base64url.
std::string Base64UrlDigest(std::string_view text);
Result<std::string> SignEs256(const PrivateKey& key, std::string_view text);
std::string SignHs256(std::string_view key, std::string_view text);

// Returns whether OpenSSL accepts the certificate at security level 2, which is Debian's default.
bool MeetsSecurityLevel(const Certificate& certificate);

}  // namespace swarm::pki
