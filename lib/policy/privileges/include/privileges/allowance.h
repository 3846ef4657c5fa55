// What this node gives to tasks beyond Docker Swarm: privileges, devices and GPUs. Managers check
// who may ask for it, but one that is a Docker Engine knows no policy, so the node has the last
// word.
#pragma once

#include <string>
#include <vector>

#include "privileges/grant.h"
#include "privileges/labels.h"
#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::privileges {

// An executor describes its `allow` by this engine label: patterns for Asked::ToString, separated
// by commas. The agent appends a dot and the executor's name to the key.
inline constexpr const char* kAllowedByLabel = "swarm.allow.by";

// The permissions that a node must allow for these labels.
std::vector<Asked> AskedOfNode(const Labelled& labelled);
// Names the setting that allows all the permissions on a node.
std::string HowToAllow(const std::vector<std::string>& permissions);

// Threading: [any]; nothing in it changes.
class Allowance {
 public:
  // Gives nothing.
  Allowance() = default;
  // Of the setting `allow`: permissions such as "device:/dev/ttyUSB*".
  static Result<Allowance> Parse(const std::vector<std::string>& texts);

  // PermissionDenied says which permission is missing; InvalidArgument, which label cannot be read.
  Status Check(const pb::Task& task) const;
  // By these labels of the engine, services find nodes that give what they need:
  // "swarm.allow.gpus" and so on, and kAllowedByLabel.
  void Describe(pb::NodeDescription* out) const;

 private:
  std::vector<Grant> grants_;
};

}  // namespace swarm::privileges
