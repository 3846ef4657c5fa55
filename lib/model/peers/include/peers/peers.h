// Which program a node runs: swarmd, or a Docker Engine.
// Threading: [any]; pure functions.
#pragma once

#include <string_view>

#include "swarm/store.h"

namespace swarm::peers {

// Returns the node's version of swarmd, or "" if the node has reported none.
std::string_view ReleaseOf(const pb::NodeDescription& node);

// Both are false for a node that has not described itself, for example because it runs no agent.
bool RunsSwarmd(const pb::NodeDescription& node);
bool IsDockerEngine(const pb::NodeDescription& node);

}  // namespace swarm::peers
