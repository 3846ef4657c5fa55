#pragma once

#include "command.h"

namespace swarm::ctl {

// swarmctl node join-command.
Command JoinCommand();

}  // namespace swarm::ctl
