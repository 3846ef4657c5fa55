// Joins a client to one engine.
#pragma once

#include "engines/engine_endpoint.h"
#include "http/stream.h"

namespace swarm::dockerapi {

// Passes the request on, and then everything that client and engine say to each other. [io]
void TunnelToEngine(http::HandOver request, const EngineEndpoint& engine);

}  // namespace swarm::dockerapi
