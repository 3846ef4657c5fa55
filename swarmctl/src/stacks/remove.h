// Removes stacks and their services, and prints what was removed.
#pragma once

#include <set>
#include <string>

#include "cli/command.h"
#include "swarm/status.h"

namespace swarm::ctl {

// A service that is gone already is no error.
Status RemoveService(Invocation& run, const pb::Service& service);

// Removes the stack's services, secrets, configs and networks. Reports objects that are still in
// use elsewhere, and continues. Lists the volumes and folders that remain. `external` has the
// volumes that the Compose files declare as external.
Status RemoveStack(Invocation& run, const std::string& name,
                   const std::set<std::string>& external = {});

}  // namespace swarm::ctl
