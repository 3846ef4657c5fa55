// Lines of the answer to /events that this manager writes itself.
#pragma once

#include <string>

#include "changes/changes.h"
#include "swarm/runtime.h"

namespace swarm::dockerapi {

std::string EventLine(const changes::Change& change, WallTime when);

// The event `daemon events-lost`: events of this manager or engine may be missing.
std::string LossLine(const std::string& node_id, const std::string& name, const std::string& why,
                     WallTime when);

}  // namespace swarm::dockerapi
