#pragma once

#include "command.h"

namespace swarm::ctl {

// swarmctl network check.
Command NetworkCheckCommand();

}  // namespace swarm::ctl
