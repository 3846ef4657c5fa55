// Removes stacks and their services, and says so.
#pragma once

#include <string>

#include "cli/command.h"
#include "swarm/status.h"

namespace swarm::ctl {

// A service that is gone already is no error.
Status RemoveService(Invocation& run, const pb::Service& service);

// Removes its services, secrets, configs and networks. It complains of those that others still use,
// and goes on. It names the volumes and folders that stay.
Status RemoveStack(Invocation& run, const std::string& name);

}  // namespace swarm::ctl
