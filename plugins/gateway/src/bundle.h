// A certificate with its chain and its key, in the form that the proxies take.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <vector>

#include "millis.h"
#include "pki/root_ca.h"
#include "swarm/status.h"

namespace swarm::gateway {

// Of a certificate of the local authority.
inline constexpr Duration kLocalLifetime = std::chrono::days(90);

struct Bundle {
  std::string pem;                 // the certificate, its chain in order, and the key
  std::vector<std::string> names;  // in lower case, wildcards too
  Millis begins_at = 0;
  Millis ends_at = 0;
  bool lacks_issuer = false;
};

// Takes PEM blocks in any order. An error follows the name of what was read, as in "has no private
// key". Dates are not checked.
Result<Bundle> ReadBundle(std::string text);

// With a new key, for 90 days.
Result<Bundle> SignLocally(const pki::RootCa& root, const std::string& host, WallTime now);

// The names in a certificate that cover `host`: itself, and the wildcard for its first part.
std::vector<std::string> NamesCovering(const std::string& host);

}  // namespace swarm::gateway
