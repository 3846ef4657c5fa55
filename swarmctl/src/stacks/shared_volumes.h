// What a leader before release 0.4.0 needs to give one home to services that are connected through
// local volumes. It lets the first task decide, when it may not know the other services yet.
#pragma once

#include "convert/stack.h"
#include "stacks/plan.h"

namespace swarm::ctl {

// Names the other volumes of its group in a label of each service. With `only_as`, it only
// keeps the labels that these stored services have, so that an upgrade changes none of them.
void LabelNearVolumes(convert::Stack* stack, const pb::ListServicesResponse* only_as = nullptr);

// Creates the most constrained new service of each group first, as far as
// the dependencies allow.
void OrderVolumeUsers(const ClusterState& state, Plan* plan);

}  // namespace swarm::ctl
