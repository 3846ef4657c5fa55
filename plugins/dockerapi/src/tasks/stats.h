// `docker stats` of tasks, from this node's agent or from what other nodes report to the leader.
#pragma once

#include "api.h"

namespace swarm::dockerapi {

AsyncResponse GetContainerStats(Api& api, const Call& call);

}  // namespace swarm::dockerapi
