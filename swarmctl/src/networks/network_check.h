#pragma once

#include "cli/command.h"

namespace swarm::ctl {

// Without an ingress network, nodes cannot measure their tunnels.
bool HasIngress(Client& client, const pb::ListNodesResponse& all);

// swarmctl network check.
Command NetworkCheckCommand();

}  // namespace swarm::ctl
