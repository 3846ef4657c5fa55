#pragma once

#include "cli/command.h"

namespace swarm::ctl {

// swarmctl node join-command.
Command JoinCommand();

// Prints the line with which a worker joins the cluster.
Status PrintWorkerJoinLine(Invocation& run);

Result<pb::Cluster> TheCluster(Client& client);
// Of the leader, else of any manager that is there.
Result<std::string> AddressToJoin(Client& client);

}  // namespace swarm::ctl
