// What a node's conditions (faults such as a full disk) mean for new tasks.
// Threading: [any]; pure functions.
#pragma once

#include <string_view>

#include "conditions/labels.h"

namespace swarm::conditions {

struct Restriction {
  bool avoided = false;      // the scheduler prefers other nodes
  std::string_view refusal;  // why no task can start; points into the node's description
};

// Returns how the node's conditions restrict new tasks. A node that is only low on space still
// takes tasks that can run nowhere else. Otherwise the crash of a task would become an outage.
inline Restriction RestrictionOf(const docker::swarmkit::v1::NodeDescription& node) {
  Restriction out;
  for (const auto& [key, message] : node.engine().labels()) {
    if (!key.starts_with(kLabelPrefix)) continue;
    const std::string_view name = std::string_view(key).substr(kLabelPrefix.size());
    if (name == kDiskFull || (name == kDiskStalled && out.refusal.empty())) out.refusal = message;
    if (name == kLowDiskSpace || name == kLowInodes || !out.refusal.empty()) out.avoided = true;
  }
  return out;
}

}  // namespace swarm::conditions
