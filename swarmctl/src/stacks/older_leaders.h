// The steps that a deployment needs only because of leaders of older releases. Each function
// decides by `facts` whether it has anything to do.
//
// A leader before release 0.4.0 lets the first task that mounts a local volume decide the volume's
// node, possibly before it knows the other services. So swarmctl tells such a leader which services
// form a group, because they share volumes directly or through other services.
#pragma once

#include <string>

#include "cli/command.h"
#include "convert/stack.h"
#include "stacks/mount_facts.h"
#include "stacks/plan.h"

namespace swarm::ctl {

// Refuses --together if the leader cannot keep a project on one node.
Status CheckLeaderSupportsFlags(Invocation& run, const MountFacts& facts, const std::string& stack);

// Labels each service with the other volumes of its group. A newer leader does not need the label,
// but a `stored` service that has it keeps it, so that an upgrade changes no service.
void LabelNearVolumes(const MountFacts& facts, const pb::ListServicesResponse& stored,
                      convert::Stack* stack);

// Creates the most constrained new service of each group first, as far as the dependencies allow.
void OrderVolumeUsers(const MountFacts& facts, const ClusterState& state, Plan* plan);

}  // namespace swarm::ctl
