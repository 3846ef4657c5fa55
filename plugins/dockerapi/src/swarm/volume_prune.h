// POST /volumes/prune.
#pragma once

#include "api.h"

namespace swarm::dockerapi {

// Removes unused local volumes of this node and of the engines behind this API. On a manager it
// keeps those that a service names. Volumes of the cluster always stay.
AsyncResponse PruneVolumes(Api& api, const Call& call);

}  // namespace swarm::dockerapi
