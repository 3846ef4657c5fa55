#pragma once

#include "cli/command.h"

namespace swarm::ctl {

// swarmctl node join-command.
Command JoinCommand();

// Prints the line with which a worker joins the cluster.
Status PrintWorkerJoinLine(Invocation& run);

// Fetches the manager's only cluster object.
Result<pb::Cluster> TheCluster(Client& client);
// Returns the address of the leader, or else of any reachable manager.
Result<std::string> AddressToJoin(Client& client);

}  // namespace swarm::ctl
