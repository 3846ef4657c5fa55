// A task's container has the service's `container_name` while it serves, so that `docker exec NAME`
// also works at the engine's own socket. The tasks of a slot hand the name on, and never take it
// from any other container. Failures are ignored, because the executor finds containers by ID.
// Threading: [loop]; `link` must outlive the coroutines.
#pragma once

#include <memory>
#include <string>

#include "coroutines/async.h"
#include "link.h"
#include "swarm/task.h"

namespace swarm::executor_docker {

// Only a task that `is_ready` takes the name from an older task that still runs. Both functions
// return whether they have renamed the container.
Async<bool> TakeContainerName(Link& link, std::shared_ptr<const pb::Task> task,
                              std::string container_id, bool is_ready);
Async<bool> GiveUpContainerName(Link& link, std::shared_ptr<const pb::Task> task,
                                std::string container_id);

}  // namespace swarm::executor_docker
