// swarmctl init ssh://HOST and swarmctl node add.
#pragma once

#include "cli/command.h"

namespace swarm::ctl {

// `init`, for this machine or for the one that its argument names.
Command InitAnywhereCommand();
Command NodeAddCommand();

}  // namespace swarm::ctl
