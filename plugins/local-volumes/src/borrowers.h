// Places a task with `volumes_from` beside the services whose volumes it mounts (model/lenders.h).
// Threading: [any]; pure functions.
#pragma once

#include "constraint/affinity.h"
#include "swarm/store.h"
#include "swarm/task.h"

namespace swarm::local_volumes {

// Narrows down `own`, the affinity that follows from the task's own mounts.
constraint::Affinity WithLenders(constraint::Affinity own, const Task& task, const Reader& store);

}  // namespace swarm::local_volumes
