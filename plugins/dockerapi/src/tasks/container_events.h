// The events of tasks' containers, by which clients such as `docker stats` and Traefik's provider
// `docker` keep their lists of containers up to date.
#pragma once

#include <optional>
#include <string>

#include "api.h"
#include "filters.h"
#include "swarmkit/v1/watch.pb.h"

namespace swarm::dockerapi {

struct EventQuery {
  Filters filters;
  std::optional<WallTime> since;
  std::optional<WallTime> until;
};

// If the client sees the tasks of all nodes (ShowsAllNodes), its events come from
// ContainerEventLines. Otherwise they come from WriteOwnEvents.

// Returns the `start` and `die` event lines for a change in the store.
std::string ContainerEventLines(Api& api, const Filters& filters,
                                const pb::WatchMessage::Event& event, WallTime when);
// Writes the events of this node's agent to a response that has begun, until the query's `until`.
Async<Status> WriteOwnEvents(Api& api, Exchange& client, EventQuery query);

}  // namespace swarm::dockerapi
