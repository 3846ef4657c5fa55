// Warns of plugins that are missing after a recovery. A backup contains the plugins' records, but
// not the plugins' files.
#pragma once

#include "cli/command.h"

namespace swarm::ctl {

// Names the plugins that the former managers ran and the new manager does not.
void WarnOfLostPlugins(Invocation& run);

}  // namespace swarm::ctl
