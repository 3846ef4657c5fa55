// Restarts a service with its dependencies: `depends_on.restart`, and the keys that imply it.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "convert/stack.h"
#include "rollout/plan.h"

namespace swarm::ctl {

// Gives `step` new tasks if the plan replaces those of a dependency that it restarts with. The step
// then waits until that dependency runs. Call it after ChooseAction. `steps` has the indices of the
// dependencies in `plan`, by their keys.
void RestartWithDependencies(const convert::StackService& service,
                             const std::map<std::string, std::size_t>& steps,
                             const rollout::ServicePlan& plan, rollout::ServiceStep* step);

// Makes `step` replace its service's tasks, unless it does so already. `why` describes the change.
void GiveNewTasks(const std::string& why, rollout::ServiceStep* step);

// Returns `named` and all services that restart with them and are not stopped, in groups. A service
// comes in a later group than its dependencies. `others` are the services of their stacks.
std::vector<std::vector<pb::Service>> GroupsToRestart(std::vector<pb::Service> named,
                                                      const std::vector<pb::Service>& others);

}  // namespace swarm::ctl
