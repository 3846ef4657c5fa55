// swarmctl init, join, leave and unlock: the commands that are about the local node itself.
#pragma once

#include "cli/command.h"

namespace swarm::ctl {

Command InitCommand();
Command JoinClusterCommand();
Command LeaveCommand();
Command UnlockCommand();

}  // namespace swarm::ctl
