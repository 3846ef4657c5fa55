// The privileges, devices and GPUs that this node gives to tasks, beyond those of Docker Swarm.
// Managers check who may ask for them, but a manager that is a Docker Engine enforces no policy, so
// the node has the last word.
#pragma once

#include <string>
#include <vector>

#include "privileges/grant.h"
#include "privileges/labels.h"
#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::privileges {

// Returns the permissions that a node must allow for these labels.
std::vector<Asked> AskedOfNode(const Labelled& labelled);
// Returns advice on how to change a node's setting `allow` so that it includes these permissions.
std::string HowToAllow(const std::vector<std::string>& permissions);

// Threading: [any]; the object is immutable.
class Allowance {
 public:
  // Allows nothing.
  Allowance() = default;
  // Parses the setting `allow`, a list of permissions such as "device:/dev/ttyUSB*".
  static Result<Allowance> Parse(const std::vector<std::string>& texts);

  // Returns PermissionDenied with the missing permission, or InvalidArgument with a malformed
  // label.
  Status Check(const pb::Task& task) const;
  // Reports the abilities by which services find nodes that allow what they need, and the patterns.
  void Describe(pb::NodeDescription* out) const;

 private:
  std::vector<Grant> grants_;
};

}  // namespace swarm::privileges
