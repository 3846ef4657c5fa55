// swarmctl plugin: the plugins of one node that are programs of their own.
#pragma once

#include "cli/command.h"

namespace swarm::ctl {

Command PluginCommands();

}  // namespace swarm::ctl
