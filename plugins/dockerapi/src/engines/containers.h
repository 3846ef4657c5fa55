// The requests about containers in a pool that need more than the answer of one engine.
#pragma once

#include <string>

#include "api.h"

namespace swarm::dockerapi {

AsyncResponse ListPoolContainers(Engines& engines, const Request& request);
// Adds the container's engine, and the address at which its published ports are reached.
AsyncResponse InspectPoolContainer(Engines& engines, const Request& request,
                                   const std::string& name);

}  // namespace swarm::dockerapi
