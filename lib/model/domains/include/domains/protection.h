// The access restrictions that the labels swarm.domain.password, .allow and .protect describe. The
// gateway validates and enforces them. Threading: [any]; pure functions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "domains/label.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::domains {

struct Protection {
  bool password = false;
  bool allow = false;
  std::vector<std::string> paths = {};  // if empty, all paths are protected

  bool IsOpen() const { return !password && !allow; }
  // `path` must satisfy IsPath. /admin covers /admin/users and /admin.json.
  bool CoversPath(const std::string& path) const;
  // Whether this protection makes every check that `other` makes. Passwords and address ranges are
  // not compared.
  bool Covers(const Protection& other) const;
  // Returns a text such as "password+allow" or "password /admin,/metrics", or "" if unprotected.
  std::string Text() const;
  static Protection FromText(const std::string& text);
};

Protection ProtectionOf(const pb::ServiceSpec& spec);

// The gateway's proxy reaches a service's tasks at internal *mesh ports* (mesh/ports.h). This
// returns the protection that the service had when its mesh ports were chosen, or nothing if a
// leader of an earlier release chose them. A service gets new mesh ports whenever it protects
// something that was open. A proxy that has missed the change does not know the new ports, so it
// reaches no task that has started since.
std::optional<Protection> ProtectionOfPorts(const pb::Endpoint& endpoint);
void SetProtectionOfPorts(const Protection& protection, pb::Endpoint* endpoint);

// Returns warnings if the change of a service admits more clients than before.
std::vector<std::string> ProtectionWarnings(const pb::ServiceSpec& before,
                                            const pb::ServiceSpec& after);
// Returns the URLs that `outer` would protect, but that `inner` serves with fewer checks, because
// the path of `inner` is longer.
std::vector<std::string> BypassedUrls(const pb::ServiceSpec& outer, const pb::ServiceSpec& inner);

}  // namespace swarm::domains
