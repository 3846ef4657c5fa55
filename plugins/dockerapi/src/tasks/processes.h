// `docker kill` and `docker top`, for the running containers of this node's own tasks.
#pragma once

#include "tasks/task_container.h"

namespace swarm::dockerapi {

AsyncResponse SignalContainer(Api& api, const Call& call, const TaskContainer& container);
AsyncResponse ListContainerProcesses(Api& api, const Call& call, const TaskContainer& container);

}  // namespace swarm::dockerapi
