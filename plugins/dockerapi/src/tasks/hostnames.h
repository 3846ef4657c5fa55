// Programs take their hostname for the ID of their container. After a restart, it is the short ID
// of the slot's first container. These functions find the heir: the container of this node that now
// runs under that hostname.
// Threading: [loop].
#pragma once

#include <optional>

#include "tasks/task_container.h"

namespace swarm::dockerapi {

// The heir of the container that the request's path names.
std::optional<TaskContainer> HeirInPath(const Api& api, const Request& request);
// The request with the IDs of heirs in its path or its body. Nothing if it names no heir.
std::optional<Request> WithIdsForHostnames(const Api& api, const Request& request);

}  // namespace swarm::dockerapi
