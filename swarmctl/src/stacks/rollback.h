// Returns a stack's services to an earlier release, with the plan and the writes of a deployment.
#pragma once

#include "cli/command.h"
#include "stacks/release.h"

namespace swarm::ctl {

// Rolls back a failed deployment with --atomic, if the leader does not do that itself. The result
// is always an error.
Status UndoDeployment(Invocation& run, ReleaseRun& failed, const Status& failure);

}  // namespace swarm::ctl
