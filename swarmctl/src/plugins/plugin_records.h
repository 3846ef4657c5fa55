// swarmctl plugin records: the records of the user's plugins, also after a plugin is gone.
#pragma once

#include "cli/command.h"

namespace swarm::ctl {

Command PluginRecordsCommands();

}  // namespace swarm::ctl
