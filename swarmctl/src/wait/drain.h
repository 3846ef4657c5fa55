// node drain --wait.
#pragma once

#include <string>

#include "cli/command.h"

namespace swarm::ctl {

// Returns when all tasks of services on the node have ended. Fails if the node is down and has not
// reported that, or if it is no longer drained.
Status AwaitDrain(Invocation& run, const std::string& node_id);

}  // namespace swarm::ctl
