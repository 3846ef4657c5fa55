// Finds the engine's networks that a deployment may share with containers outside the cluster.
#pragma once

#include "coroutines/async.h"
#include "link.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::executor_docker {

// Adds the networks that `request` names to `out`. The arguments must outlive the coroutine.
Async<Status> AddEngineNetworks(Link& link, const swarmd::v1::ListImagesRequest& request,
                                swarmd::v1::EngineReport* out);

}  // namespace swarm::executor_docker
