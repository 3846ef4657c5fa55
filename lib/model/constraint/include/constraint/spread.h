// Placement preferences: the labels of nodes over which a service's tasks are spread.
#pragma once

#include <string>
#include <vector>

#include "swarmkit/v1/objects.pb.h"

namespace swarm::constraint {

namespace pb = ::docker::swarmkit::v1;

// Preferences beyond this number are ignored, because each preference adds a level of recursion to
// placement.
inline constexpr int kMaxPreferences = 64;

// Returns the node's value for each spread preference, most important first, with "" for a label
// that the node lacks.
std::vector<std::string> SpreadPathOf(const pb::Placement& placement, const pb::Node& node);

}  // namespace swarm::constraint
