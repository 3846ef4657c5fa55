// Backups have the records of plugins, but not their files.
#pragma once

#include "cli/command.h"

namespace swarm::ctl {

// After a recovery: names the plugins that the former managers ran, and the new one does not.
void WarnOfLostPlugins(Invocation& run);

}  // namespace swarm::ctl
