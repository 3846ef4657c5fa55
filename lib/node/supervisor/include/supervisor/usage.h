// What a supervised task uses, from its control groups and from /proc.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "supervisor/plan.h"
#include "swarm/task_access.h"

namespace swarm::supervisor {

// [blocking] `groups` may be of either version, and may be absent. A figure that none of them has
// is the sum over the descendants of `supervisor`.
TaskUsage ReadUsage(const std::vector<PlanGroup>& groups, std::int32_t supervisor);

// [blocking] The descendants of `supervisor` without its own helpers; 10,000 at most.
std::vector<int> ProcessesOfTask(std::int32_t supervisor, bool container);

// Sets the network's figures from the text of /proc/PID/net/dev, without the loopback interface.
void AddNetworkUsage(std::string_view devices, TaskUsage* usage);

}  // namespace swarm::supervisor
