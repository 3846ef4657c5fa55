// Returns a stack's services to an earlier release, with the plan and the writes of a deployment.
// Defined in plugins/releases/cli.
#pragma once

#include <string>

#include "cli/command.h"
#include "manager/releases.h"

namespace swarm::ctl {

// The release that a rollback without a number returns to, or null.
const Release* DefaultTarget(const Releases& releases);

// For --atomic. `failure` has ended the deployment `begun`. The result is always an error.
Status UndoDeployment(Invocation& run, const std::string& stack,
                      const swarmd::v1::BeginReleaseResponse& begun, const Status& failure);

Command StackRollbackCommand();

}  // namespace swarm::ctl
