// Compose mounts the project's files, secrets and configs, so a restart reads them anew. A cluster
// has a copy, which only a deployment renews.
#pragma once

#include "cli/command.h"
#include "compose_commands/selection.h"

namespace swarm::ctl {

// Fails if a selected service has other content than such a file. Ignores unreadable files.
Status CheckNoFileIsRenewed(Invocation& run, const Selection& selection);

}  // namespace swarm::ctl
