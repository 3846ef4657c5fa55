// Has the managers check the writes of a plan, without storing them.
#pragma once

#include <string>

#include "builder/stack_images.h"
#include "cli/command.h"
#include "stacks/plan.h"
#include "swarm/status.h"

namespace swarm::ctl {

// Reports the plan's errors and the managers' refusals, and sets `plan->data` (the effects on
// volumes) and `plan->unchecked` (the checks that could not be made).
Status CheckPlan(Invocation& run, const std::string& stack, Plan* plan,
                 const PlannedBuilds& builds = {});

}  // namespace swarm::ctl
