// HAProxy's configuration. Routes, rules and certificates are data, which the runtime API changes.
// So no value of a label is in here. Only the trusted ranges and the names of headers need a new
// process. Threading: [any]; pure functions.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>
#include "site_map.h"

namespace swarm::gateway {

// In the folder in which the process starts.
inline constexpr char kAdminSocket[] = "admin.sock";
inline constexpr char kMapFile[] = "site/.map";
inline constexpr char kCertificateList[] = "site/.list";
// The table that counts requests (http_req_cnt) and errors (gpc0) by domain.
inline constexpr char kCounterTable[] = "sites";

// The proxies answer this challenge even for an application that answers its own.
inline constexpr char kProbeToken[] = "swarmd-probe";

struct ListeningSocket {
  int descriptor = 0;  // as the process has it
  bool tls = false;
};

struct UserIds {
  uid_t user = 0;
  gid_t group = 0;
};

// `ids`: whom the process becomes. Without them it stays the user that has started it.
std::string HaproxyConfig(const std::vector<ListeningSocket>& sockets, std::optional<UserIds> ids,
                          const WantedSites& wanted);

}  // namespace swarm::gateway
