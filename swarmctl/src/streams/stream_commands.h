// The commands that reach into a task on any node.
#pragma once

#include "cli/command.h"

namespace swarm::ctl {

Command CopyCommand();
Command ExecCommand();
Command PortForwardCommand();

}  // namespace swarm::ctl
