// The names that lead a task to itself. Pure.
#pragma once

#include <string_view>
#include <vector>

#include "names.h"
#include "task_plan.h"

namespace swarm::network_overlay {

// Whether a command uses `name` as a host: "//name", "name:80", "name 80", "name/path", "-h name".
// Services are often named after their program or user, so the word alone says nothing.
bool NamesHost(std::string_view command, std::string_view name);

// The names of its service that the task's health check calls. While it is `starting` the others
// too, because the check may be a script. Without a virtual IP those are only the last resort: new
// members find their peers by them. The only task of a stack's service has them all the time, as
// under Compose, so that a server can listen at its name.
std::vector<OwnName> OwnNamesOf(const TaskPlan& plan, bool starting);

}  // namespace swarm::network_overlay
