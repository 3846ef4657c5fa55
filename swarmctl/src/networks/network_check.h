#pragma once

#include "cli/command.h"

namespace swarm::ctl {

// swarmctl network check.
Command NetworkCheckCommand();

}  // namespace swarm::ctl
