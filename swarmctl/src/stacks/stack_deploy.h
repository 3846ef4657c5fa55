// Brings a cluster to what a stack asks for.
#pragma once

#include "cli/command.h"
#include "compose/stack.h"
#include "swarm/status.h"

namespace swarm::ctl {

Result<pb::ListServicesResponse> AllServices(Client& client);
// A blank name is an error, because a manager takes a label without a value for any value.
Result<pb::ListServicesResponse> ServicesOf(Client& client, const std::string& stack);

// Creates what is missing and updates what has changed, and says so. `prune`: removes services that
// are no longer in the file.
Status DeployStack(Invocation& run, const compose::Stack& stack, bool prune);

// Its services, secrets, configs and networks.
Status RemoveStack(Invocation& run, const std::string& name);

}  // namespace swarm::ctl
