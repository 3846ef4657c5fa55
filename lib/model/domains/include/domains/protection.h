// What the labels swarm.domain.password, .allow and .protect keep clients from. The gateway checks
// and enforces them. Threading: [any]; pure functions.
#pragma once

#include <string>
#include <vector>

#include "domains/label.h"

namespace swarm::domains {

struct Protection {
  bool password = false;
  bool allow = false;
  std::vector<std::string> paths = {};  // none: all

  bool IsOpen() const { return !password && !allow; }
  // `path` is as IsPath accepts it. /admin covers /admin/users and /admin.json.
  bool CoversPath(const std::string& path) const;
  // Whether this makes every check that `other` makes. Logins and ranges are not compared.
  bool Covers(const Protection& other) const;
  // Such as "password+allow" or "password /admin,/metrics". Empty if it is open.
  std::string Text() const;
  static Protection FromText(const std::string& text);
};

Protection ProtectionOf(const pb::ServiceSpec& spec);

// The warnings for a change of a service after which more clients get in.
std::vector<std::string> ProtectionWarnings(const pb::ServiceSpec& before,
                                            const pb::ServiceSpec& after);
// The URLs that `outer` would protect, but that `inner` serves with fewer checks, because its path
// is longer.
std::vector<std::string> BypassedUrls(const pb::ServiceSpec& outer, const pb::ServiceSpec& inner);

}  // namespace swarm::domains
