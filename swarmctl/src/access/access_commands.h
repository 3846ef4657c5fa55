// swarmctl access: grant, ls, revoke.
#pragma once

#include "cli/command.h"

namespace swarm::ctl {

Command AccessCommands();

}  // namespace swarm::ctl
