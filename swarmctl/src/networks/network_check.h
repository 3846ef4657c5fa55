#pragma once

#include "cli/command.h"

namespace swarm::ctl {

// Returns whether the cluster has an ingress network. Without it, nodes cannot test the overlay
// tunnels between them.
bool HasIngress(Client& client, const pb::ListNodesResponse& all);

// swarmctl network check.
Command NetworkCheckCommand();

}  // namespace swarm::ctl
