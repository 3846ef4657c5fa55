// Exposes the rules of admission-policy for checks outside the admission of services: the
// containers on the Docker Engines of engine-pool, and the limits of deployers. The role has the
// scope kNode.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "privileges/grant.h"
#include "swarm/rpc.h"
#include "swarm/status.h"

namespace swarm::privileges {

// The caller, in as much detail as the rules distinguish.
struct Asker {
  bool at_socket = false;  // on a manager's local socket, with all rights
  std::string grant;       // the name of an access grant
  // The common name of the caller's certificate, if the caller is neither a node nor a grant.
  std::string certificate;
  std::optional<Identity> node = std::nullopt;  // the node that calls, or whose socket is used
  bool automation = false;
};

// Threading: [any].
class Policy {
 public:
  static constexpr const char* kRole = "privilege-policy/1";

  virtual ~Policy() = default;
  // Checks the container as if it were a service with that name and those labels, and returns
  // PermissionDenied if the rules refuse it. The name may be empty.
  virtual Status CheckContainer(const pb::Annotations& container, std::vector<Asked> asked,
                                const Asker& asker) const = 0;
  // Returns whether a rule with from=grant:NAME permits `asked` to the service. If `service` is
  // null, a rule for any service counts.
  virtual bool PermitsGrant(const std::string& grant, const pb::Annotations* service,
                            const Asked& asked) const = 0;
};

// Returns PermissionDenied if the service gives its author root on a node and `policy` does not
// permit it. The error has the reason and the command that would permit it. While the service runs
// the same program as `stored`, it may keep its permissions. For a command in a task, which is a
// new program, pass null as `stored`. `policy` may be null.
Status CheckDeployer(const Policy* policy, const std::string& grant, const pb::ServiceSpec& spec,
                     const pb::ServiceSpec* stored, const Reader& objects);

}  // namespace swarm::privileges
