// Waits for the tasks of a drained node to leave it, and explains why tasks stay.
#pragma once

#include <string>

#include "cli/command.h"

namespace swarm::ctl {

// Names the services whose addresses will not answer while their tasks leave the drained node.
void WarnOfDowntime(Invocation& run, const pb::Node& node);

// Names the services of Compose projects that find no other node. Call it after the drain began.
void WarnOfWaitingProjects(Invocation& run, const pb::Node& node);

// Returns when all tasks of services on the node have ended. Fails if the node is down and has not
// reported that, or if it is no longer drained.
Status AwaitDrain(Invocation& run, const std::string& node_id);

}  // namespace swarm::ctl
