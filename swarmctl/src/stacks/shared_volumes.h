// Services that are connected through local volumes need one home for all of them. The first task
// decides it, when the leader may not know the other services yet.
#pragma once

#include "convert/stack.h"
#include "stacks/plan.h"

namespace swarm::ctl {

// Names the other volumes of its group in a label of each service.
void LabelNearVolumes(convert::Stack* stack);

// The part of MakePlan that creates the most constrained new service of each group first, as far as
// the dependencies allow.
void OrderVolumeUsers(const ClusterState& state, Plan* plan);

}  // namespace swarm::ctl
