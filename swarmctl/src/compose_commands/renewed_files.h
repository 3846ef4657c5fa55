// Compose mounts the `file` of a secret or config, so a restart reads it anew. A cluster has a
// copy, which only a deployment renews.
#pragma once

#include "cli/command.h"
#include "compose_commands/selection.h"

namespace swarm::ctl {

// Fails if a selected service has other content than such a file. Ignores unreadable files.
Status CheckNoFileIsRenewed(Invocation& run, const Selection& selection);

}  // namespace swarm::ctl
