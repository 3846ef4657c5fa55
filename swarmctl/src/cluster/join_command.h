#pragma once

#include "cli/command.h"

namespace swarm::ctl {

// swarmctl node join-command.
Command JoinCommand();

// Prints the line with which a worker joins the cluster.
Status PrintWorkerJoinLine(Invocation& run);

}  // namespace swarm::ctl
