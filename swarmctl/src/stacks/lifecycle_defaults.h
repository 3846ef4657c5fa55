// The defaults of a stack's services for health checks and updates. None of them is part of a
// task's definition, so adding one replaces no task.
#pragma once

#include "convert/stack.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::ctl {

// Call it once the mounts are final, because they decide which task may start first.
void AddLifecycleDefaults(const pb::ListNodesResponse& nodes, convert::Stack* stack);

}  // namespace swarm::ctl
