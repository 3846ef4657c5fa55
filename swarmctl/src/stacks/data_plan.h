// Asks the leader how a plan affects the data in local volumes. The plugin local-volumes answers by
// the "data rules", which keep tasks with their data (docs/reference/volumes.md).
#pragma once

#include <string>

#include "cli/command.h"
#include "stacks/plan.h"

namespace swarm::ctl {

// Adds the leader's refusals to the plan's errors, and its other notices to `plan->data`. If a
// service takes over the data of a service that is no longer in the files, the old service is added
// to its `predecessors`.
Status AskForDataPlan(Invocation& run, const std::string& stack, Plan* plan);
void PrintNotices(Invocation& run, const Plan& plan);

// Refuses the `pre_start` steps of a new service whose image has a VOLUME without a name, unless
// they stage that volume. `request` has the plan's services, in order.
void CheckImageVolumesOfSteps(const swarmd::v1::DataPlanRequest& request, Plan* plan);
// Refuses the steps of a service that is created anew, if they would write to the anonymous volumes
// that it leaves behind. `volumes` is null if those of the cluster are not known.
void CheckStepsOfReplaced(const swarmd::v1::DataPlanRequest& request,
                          const swarmd::v1::ListLocalVolumesResponse* volumes, Plan* plan);

// The leader warns that a new service does not get the anonymous volumes of a removed one. In a
// rollback it does get them.
void DropWarningsOfReturningVolumes(Plan* plan);

}  // namespace swarm::ctl
