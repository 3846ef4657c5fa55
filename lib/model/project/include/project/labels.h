// The labels that swarmctl gives to the services of a Compose project, so that the project behaves
// as it would on one machine. Threading: [any]; pure functions.
#pragma once

#include <string>
#include <string_view>

#include "swarmkit/v1/specs.pb.h"

namespace swarm::project {

// Marks a service that says nothing about placement, and so runs on its project's node. The value
// is the hostname of the node on which the project was first deployed, or empty.
inline constexpr std::string_view kNodeLabel = "swarm.project-node";

inline bool HasNodeLabel(const docker::swarmkit::v1::ServiceSpec& spec) {
  return spec.annotations().labels().contains(std::string(kNodeLabel));
}

// A service has a *mount label* for each path of its project that it mounts. The label's key is
// this prefix followed by the path.
inline constexpr std::string_view kMountLabelPrefix = "swarm.mount:";

// Returns the value of a mount label whose files are in `source` on the node `node_id`.
inline std::string MountLabelValue(const std::string& node_id, const std::string& source) {
  return node_id + ":" + source;
}

}  // namespace swarm::project
