// The events of tasks' containers, by which clients such as `docker stats` and Traefik's provider
// `docker` keep their lists of containers up to date.
#pragma once

#include <string>

#include "api.h"
#include "filters.h"
#include "swarmkit/v1/watch.pb.h"

namespace swarm::dockerapi {

// Returns the line of `start` or `die` if the event is that of a shown task, and otherwise nothing.
// Only a client with the filter type=container gets them, because others have the task's own event.
std::string ContainerEventLine(Api& api, const Filters& filters,
                               const pb::WatchMessage::Event& event, WallTime when);

}  // namespace swarm::dockerapi
