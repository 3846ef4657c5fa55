// The transactions with which a restore begins and ends. Threading: [any]; pure functions.
#pragma once

#include "plans.h"

namespace swarm::local_volumes {

// Checks a restore, chooses the target nodes and locks the copies. It does not stop the volumes'
// tasks yet. The plan has no sources, and its targets are in the order of the request.
Result<Plan> BeginRestore(Transaction& tx, const api::ImportLocalVolumeRequest& request,
                          WallTime now);
Status SetPartlyRestored(Transaction& tx, const Copies& copies, bool partly);
// Makes tasks use the restored volumes. If the request named a volume on a lost node, the target
// replaces that volume.
Status SwitchRestored(Transaction& tx, const api::ImportLocalVolumeRequest& request,
                      const Plan& plan, WallTime now);

}  // namespace swarm::local_volumes
