// Helpers that the `swarmctl gateway` commands share.
#pragma once

#include <string>

#include "cli/command.h"

namespace swarm::ctl {

Command GatewayLogsCommand();

}  // namespace swarm::ctl
