// Writes the networks, secrets and configs of a plan, so that the plan that is sent to the leader
// contains no file contents.
#pragma once

#include "cli/command.h"
#include "stacks/plan.h"
#include "swarm/status.h"

namespace swarm::ctl {

// The plan's services refer to new objects by placeholder IDs. This function also replaces those by
// the real IDs.
Status WriteObjects(Invocation& run, Plan* plan);
// Removes the secrets and configs that the plan lists as obsolete. The release is already running,
// so a failure is only a warning.
void RemoveObsoleteObjects(Invocation& run, const Plan& plan);

}  // namespace swarm::ctl
