// Placement preferences: the labels of nodes over which a service's tasks are spread.
#pragma once

#include <string>
#include <vector>

#include "swarmkit/v1/objects.pb.h"

namespace swarm::constraint {

namespace pb = ::docker::swarmkit::v1;

// Later preferences are ignored, because each one adds a level of recursion to placement.
inline constexpr int kMaxPreferences = 64;

// The node's value of each label that counts, the most important one first; "" if it has none.
std::vector<std::string> SpreadPathOf(const pb::Placement& placement, const pb::Node& node);

}  // namespace swarm::constraint
