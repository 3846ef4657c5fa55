// Finds the ports that are closed between new nodes and the other nodes, and suggests firewall
// rules.
#pragma once

#include <vector>

#include "cli/command.h"
#include "machines/remote_machine.h"

namespace swarm::ctl {

// Returns the error of a failed join, with suggested firewall rules if a closed port may be its
// cause.
Status ExplainFailedJoin(Invocation& run, const RemoteMachine& machine, const Status& error);

// Fails, and suggests firewall rules, if the machine cannot connect to the manager that it would
// join.
Status CheckReachesManager(Invocation& run, const RemoteMachine& machine);

// Waits until the nodes have tested their connections to each other, and prints the result. A fault
// is only a warning, because the machines have already joined.
void CheckNetworkOf(Invocation& run, const std::vector<RemoteMachine>& added);

}  // namespace swarm::ctl
