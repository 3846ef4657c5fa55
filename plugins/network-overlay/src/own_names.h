// The DNS names that resolve, for a task, to the task itself. Pure functions.
#pragma once

#include <string_view>
#include <vector>

#include "names.h"
#include "task_plan.h"

namespace swarm::network_overlay {

// Whether a command uses `name` as a host: "//name", "name:80", "name 80", "name/path", "-h name".
// Services are often named after their program or user, so the word alone says nothing.
bool NamesHost(std::string_view command, std::string_view name);

// Returns those names of the task's service that resolve to the task itself. These are always the
// names that its health check uses as a host. While the task is `starting`, all other names are
// included too, because the check may be a script. If the service has no virtual IP, they are
// marked `last_resort`, because new tasks use them to find their peers. The task in slot 1 of a
// stack's service always has all names as `last_resort`, so that a single server can listen on its
// service's name, as in Compose.
std::vector<OwnName> OwnNamesOf(const TaskPlan& plan, bool starting);

}  // namespace swarm::network_overlay
