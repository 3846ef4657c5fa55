// Carries out a plan.
#pragma once

#include "cli/command.h"
#include "stacks/plan.h"
#include "swarm/status.h"

namespace swarm::ctl {

// Writes each service as soon as its needs are met, and says what it does. With `wait`, it returns
// when all services have converged. A new plan for the same stack finishes what an error has left.
// With `atomic`, it prunes only after that.
Status ApplyPlan(Invocation& run, const Plan& plan, bool wait, bool atomic = false);

}  // namespace swarm::ctl
