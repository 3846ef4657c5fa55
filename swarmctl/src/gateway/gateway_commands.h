// swarmctl gateway: disable, enable, ls, nodes, root.
#pragma once

#include "cli/command.h"

namespace swarm::ctl {

Command GatewayCommands();

}  // namespace swarm::ctl
