// Scripts that were written for Compose name a container by its `container_name`, or as
// "shop-db-1". As under Compose, such a name is known on the container's own machine.
// Threading: [loop].
#pragma once

#include <optional>

#include "tasks/task_container.h"

namespace swarm::dockerapi {

// Returns this node's task that has the name in the request's path. Returns nothing if an engine
// has a container with that name, or if tasks of several services have it.
Async<std::optional<TaskContainer>> FindContainerByComposeName(Api& api, const Request& request);

}  // namespace swarm::dockerapi
