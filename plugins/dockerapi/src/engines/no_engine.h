// The errors with which a node without an engine answers requests that need an engine.
#pragma once

#include <string_view>

#include "json_message.h"
#include "request.h"

namespace swarm::dockerapi {

// Returns an Unimplemented error. `what` is the subject of its first sentence. `instead` is a
// sentence of advice, without the period.
Status NeedsEngine(std::string_view what, std::string_view instead);
// Returns the error for an engine request that matches no route.
Status NoEngineFor(const Request& request);
// Fails if the body describes a network or volume of `docker compose up`. Compose creates these
// objects first, and would leave them behind when this node then refuses its containers.
Status CheckNotFromCompose(const Json& body);

}  // namespace swarm::dockerapi
