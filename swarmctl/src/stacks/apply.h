// Writes the networks, secrets and configs of a plan. The leader gets no content of a file.
#pragma once

#include "cli/command.h"
#include "stacks/plan.h"
#include "swarm/status.h"

namespace swarm::ctl {

// Gives the plan's services the IDs of what it creates.
Status WriteObjects(Invocation& run, Plan* plan);
// The release runs, so a failure is only a warning.
void RemoveObsoleteObjects(Invocation& run, const Plan& plan);

}  // namespace swarm::ctl
