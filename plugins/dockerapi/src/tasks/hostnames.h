// Programs in a container often use its hostname as the container's ID. But a restarted task keeps
// its hostname, which is still the short ID of the slot's first container. These functions find the
// *heir*: the container on this node that now runs under that hostname. Threading: [loop].
#pragma once

#include <optional>

#include "tasks/task_container.h"

namespace swarm::dockerapi {

// Returns the heir of the container that the request's path names.
std::optional<TaskContainer> FindContainerByHostnameInPath(const Api& api, const Request& request);
// Returns the request with the container's ID in its path.
Request WithIdInPath(Request request, const TaskContainer& container);
// Returns the request with heirs' IDs in place of hostnames in its path or body, or nothing if the
// request names no such hostname.
std::optional<Request> WithIdsForHostnames(const Api& api, const Request& request);

}  // namespace swarm::dockerapi
