// Passes one request on to several engines, as `docker pull` and `docker load` need it.
#pragma once

#include "engines/route_target.h"
#include "http/stream.h"

namespace swarm::dockerapi {

// Every engine of `target` gets the request with its body, and the client gets their progress in
// one response. [io]
void BroadcastToEngines(http::HandOver request, const RouteTarget& target);

}  // namespace swarm::dockerapi
