// A certificate with its chain and its key, in the form that the proxies take.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <vector>

#include "millis.h"
#include "pki/root_ca.h"
#include "swarm/status.h"

namespace swarm::gateway {

// The lifetime of certificates that the local CA signs.
inline constexpr Duration kLocalLifetime = std::chrono::days(90);

struct Bundle {
  std::string pem;                 // the certificate, its chain in order, and the key
  std::vector<std::string> names;  // the host names, including wildcards, in lower case
  Millis begins_at = 0;
  Millis ends_at = 0;
  bool lacks_issuer = false;  // the text had no certificate that signed the first certificate
};

// Parses PEM blocks in any order, without checking dates. An error message has no subject, as in
// "has no private key", so that the caller can put the secret's name in front.
Result<Bundle> ReadBundle(std::string text);

// Generates a key, and signs a certificate for `host` that is valid for kLocalLifetime.
Result<Bundle> SignLocally(const pki::RootCa& root, const std::string& host, WallTime now);

// Returns the certificate names that cover `host`: for a.shop.test, that name and *.shop.test.
std::vector<std::string> NamesCovering(const std::string& host);

}  // namespace swarm::gateway
