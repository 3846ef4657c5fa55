// The transactions with which a restore begins and ends. Threading: [any]; pure functions.
#pragma once

#include "plans.h"

namespace swarm::local_volumes {

// It stops no task. The targets are in the order of the request, and there are no sources.
Result<Plan> BeginRestore(Transaction& tx, const api::ImportLocalVolumeRequest& request,
                          WallTime now);
Status SetPartlyRestored(Transaction& tx, const Copies& copies, bool partly);
// From now on the targets count, in the place of the request's copies on lost nodes.
Status SwitchRestored(Transaction& tx, const api::ImportLocalVolumeRequest& request,
                      const Plan& plan, WallTime now);

}  // namespace swarm::local_volumes
