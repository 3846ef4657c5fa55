// Executors that a node has, but that cannot run tasks at present.
// Threading: [any]; pure functions.
#pragma once

#include "swarm/task.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::constraint {

// Whether the task has not begun to start and cannot, because its executor on `node` is
// unavailable. Such a task is treated like a task on a node that is down.
bool IsStranded(const Task& task, const pb::Node& node);

}  // namespace swarm::constraint
