// HAProxy's configuration. It is the same for all domains: routes and certificates reach the
// process through its runtime API. So a change needs no reload, and no text of a label is in here.
// Threading: [any]; pure functions.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

namespace swarm::gateway {

// The map of routes and the list of certificates have this name. Both begin empty.
inline constexpr char kEmptyFile[] = "/dev/null";
// In the folder in which the process starts.
inline constexpr char kAdminSocket[] = "admin.sock";
// The table that counts requests (http_req_cnt) and errors (gpc0) by domain.
inline constexpr char kCounterTable[] = "sites";

// The map has these entries. No request finds a key that begins with a colon.
//
//   shop.example.com/api/   30001:shop.example.com   a route: its port of the mesh, and its domain
//   :account                THUMBPRINT
inline constexpr char kAccountKey[] = ":account";

struct ListeningSocket {
  int descriptor = 0;  // as the process has it
  bool tls = false;
};

struct UserIds {
  uid_t user = 0;
  gid_t group = 0;
};

// `ids`: whom the process becomes. Without them it stays the user that has started it.
std::string HaproxyConfig(const std::vector<ListeningSocket>& sockets, std::optional<UserIds> ids);

}  // namespace swarm::gateway
