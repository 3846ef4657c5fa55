// Finds subnets of this node's tasks that overlap the host's routes. An overlap hides addresses:
// the host reaches them, but the task does not.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "links/links.h"
#include "task_plan.h"

namespace swarm::network_overlay {

// Returns the routes of the calling thread's network namespace.
Result<std::vector<links::Route>> MachineRoutes();

// Describes the overlaps and how to fix them. Returns nothing if there are none.
//
// Only the subnets in which a task has an interface hide addresses, and only from a task that
// reaches the outside at all. Tasks have no interface on the ingress network, so it never hides
// any.
std::optional<std::string> DescribeOverlaps(const std::vector<const TaskPlan*>& tasks,
                                            const std::string& gateway_subnet,
                                            std::vector<links::Route> routes);

}  // namespace swarm::network_overlay
