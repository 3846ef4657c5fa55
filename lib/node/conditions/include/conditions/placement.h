// What a node's conditions mean for new tasks.
// Threading: [any]; pure functions.
#pragma once

#include <string_view>

#include "conditions/labels.h"

namespace swarm::conditions {

struct Restriction {
  bool avoided = false;      // other nodes come first
  std::string_view refusal;  // why no task can start; valid as long as the description
};

// A node that is only short of space still takes what can run nowhere else. Otherwise the crash of
// a task would become an outage.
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
