// The rules of admission-policy, for what does not pass through the admission of services: the
// containers of pooled engines, and the limits of deployers. The role has the scope kNode.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "privileges/grant.h"
#include "swarm/rpc.h"
#include "swarm/status.h"

namespace swarm::privileges {

// Who asks, as far as rules tell callers apart.
struct Asker {
  bool at_socket = false;   // on a manager's local socket, with all rights
  std::string grant;        // the name of an access grant
  std::string certificate;  // the common name of a certificate that is no node's and no grant's
  std::optional<Identity> node = std::nullopt;  // the node that calls, or whose socket is used
  bool automation = false;
};

// Threading: [any].
class Policy {
 public:
  static constexpr const char* kRole = "privilege-policy/1";

  virtual ~Policy() = default;
  // PermissionDenied, as for a service with that name and those labels. The name may be empty.
  virtual Status CheckContainer(const pb::Annotations& container, std::vector<Asked> asked,
                                const Asker& asker) const = 0;
  // Whether a rule with from=grant:NAME permits it to that service; with null, to any service.
  virtual bool PermitsGrant(const std::string& grant, const pb::Annotations* service,
                            const Asked& asked) const = 0;
};

// PermissionDenied, with the reason and the command that would permit it, if the service gives its
// author root on a node and `policy` does not permit it. With `stored`, the service may keep what
// it has while it runs the same program. Pass null for a command in a task, which is a new program.
// `policy` may be null.
Status CheckDeployer(const Policy* policy, const std::string& grant, const pb::ServiceSpec& spec,
                     const pb::ServiceSpec* stored, const Reader& objects);

}  // namespace swarm::privileges
