// Generates HAProxy's configuration. Routes, rules and certificates are not part of it: they are
// data, which is changed through the runtime API. A new process is needed if the trusted proxies
// change, or the names of the response headers that services set.
// Threading: [any]; pure functions.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>
#include "site_map.h"

namespace swarm::gateway {

// These paths are relative to the process's working directory.
inline constexpr char kAdminSocket[] = "admin.sock";
inline constexpr char kMapFile[] = "site/.map";
inline constexpr char kCertificateList[] = "site/.list";
// The table that counts requests (http_req_cnt) and errors (gpc0) by domain.
inline constexpr char kCounterTable[] = "sites";

// The proxies answer the ACME challenge with this token even if the application answers its own
// challenges.
inline constexpr char kProbeToken[] = "swarmd-probe";

struct ListeningSocket {
  int descriptor = 0;  // its number in the HAProxy process
  bool tls = false;
};

struct UserIds {
  uid_t user = 0;
  gid_t group = 0;
};

// The process switches to the user and group in `ids`. Without `ids`, it keeps its parent's user.
std::string HaproxyConfig(const std::vector<ListeningSocket>& sockets, std::optional<UserIds> ids,
                          const WantedSites& wanted);

}  // namespace swarm::gateway
