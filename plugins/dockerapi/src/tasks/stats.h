// `docker stats` of tasks, from the figures that nodes report to the leader.
#pragma once

#include "api.h"

namespace swarm::dockerapi {

AsyncResponse GetContainerStats(Api& api, const Call& call);

}  // namespace swarm::dockerapi
