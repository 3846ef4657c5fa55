// The output of --dry-run.
#pragma once

#include <set>
#include <string>

#include "stacks/plan.h"

namespace swarm::ctl {

// One line for each object, and one below it for each field that changes. `to_build` has the keys
// of the services whose images would be built.
std::string PlanText(const Plan& plan, const std::set<std::string>& to_build);

}  // namespace swarm::ctl
