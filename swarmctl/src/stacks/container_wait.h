// Waits for the containers of a deployment as `docker compose up` does, and names them as it does.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "cli/command.h"
#include "stacks/plan.h"

namespace swarm::ctl {

// The tasks of a plan's services, before the plan is applied.
struct TasksBefore {
  std::uint64_t version = 1;      // the newest of their versions in the store
  std::set<std::string> running;  // IDs
};
Result<TasksBefore> ReadTasksBefore(Client& client, const Plan& plan);

// Returns once the containers of the applied plan have started, or with `health` are healthy.
Status AwaitContainers(Invocation& run, const std::string& stack, const Plan& plan,
                       const TasksBefore& before, bool health);

}  // namespace swarm::ctl
