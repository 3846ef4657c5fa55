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

// Each event comes from one of these two, as ShowsAllNodes decides at that moment.

// Returns the lines of `start` and `die` that a change of the store stands for.
std::string ContainerEventLines(Api& api, const Filters& filters,
                                const pb::WatchMessage::Event& event, WallTime when);
// Writes the events of this node's agent to a begun response, until the query's end.
Async<Status> WriteOwnEvents(Api& api, Exchange& client, EventQuery query);

}  // namespace swarm::dockerapi
