// Encodes the sites (hosts with their routes) as entries of HAProxy's single map. A lookup finds
// the longest key that is a prefix of the given text. Keys that begin with a colon are internal: no
// request's host and path match them. _PATH is the route's path, and _STRIPPED is the prefix that
// is removed from requests, each after a literal underscore. ValueOf lists the FLAGS.
//
//   shop.test/api/                PORT:HOST:SERVICE:BACKEND:FLAGS:RATE:_PATH:_STRIPPED:REDIRECT
//   :account                      the thumbprint of the ACME account's key
//   :trusted                      the names of the trusted services, with commas, in base64
//   :passes/HOST/                 1, if the host's ACME challenges are passed to the application
//   :spelling/HOST/path/          _PATH if the route with this lower-case path is protected, or
//                                 else "open". Used to refuse other spellings, such as //admin
//   :SERVICE/login/DIGEST         1, if DIGEST is the SHA-256 of an accepted login and the
//                                 service's ID
//   :SERVICE/allow/8/C000         1, if addresses of 8 hex digits that begin with C000 are allowed
//   :SERVICE/header/NAME/         the header's value in base64, or "-" if the value is empty
//   :SERVICE/tasks/               the number of tasks, for sticky sessions
//   :SERVICE/pick/N/              the end of task N's address, such as 0.7
//   :SERVICE/task/0.7/            0.7, if a task's address ends like that
//
// Threading: [any]; pure functions.
#pragma once

#include <map>
#include <string>
#include "swarmd/v1/gateway_nodes.pb.h"

namespace swarm::gateway {

namespace api = ::swarmd::v1;

struct WantedSites {
  std::map<std::string, api::Site> by_host;
  std::string account_thumbprint;
  api::TrustedProxies trusted{};
};

using MapEntries = std::map<std::string, std::string>;

// These keys describe the process: the fingerprint of its configuration, the listeners that it
// could not open, and the Unix time until which its health check path succeeds.
inline constexpr const char* kFingerprintKey = ":process/fingerprint";
inline constexpr const char* kLackingKey = ":process/lacking";
inline constexpr const char* kHealthyUntilKey = ":process/healthy";
inline constexpr const char* kTrustedServicesKey = ":trusted";
// A key prefix, followed by the host. The value is the digest of the loaded certificate.
inline constexpr std::string_view kCertificateKey = ":certificate:";

inline std::string CertificateKey(const std::string& host) {
  return std::string(kCertificateKey) + host;
}
inline std::string CertificateName(const std::string& host) { return "site/" + host; }

inline bool IsProtected(const api::Site::Route& route) {
  return !route.rules().logins().empty() || !route.rules().allowed().empty();
}
// Returns whether `text` consists only of letters, digits, - and _.
bool IsPlainWord(const std::string& text);
// Returns whether all of the site's strings are safe in runtime API commands. The leader sends only
// such sites.
bool IsWellFormed(const api::Site& site);
// Returns the map entries, except those that describe the process and its certificates. The sites
// must be well-formed.
MapEntries EntriesOf(const WantedSites& wanted);

}  // namespace swarm::gateway
