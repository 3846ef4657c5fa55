// What a node without an engine says to requests that need one.
#pragma once

#include <string_view>

#include "json_message.h"
#include "request.h"

namespace swarm::dockerapi {

// Unimplemented. `what` is the subject of a sentence, and `instead` a sentence without its period.
Status NeedsEngine(std::string_view what, std::string_view instead);
// Returns the error for a request for engines that no route fits.
Status NoEngineFor(const Request& request);
// Fails if the body is that of a network or volume of `docker compose up`. Compose creates those
// before its containers, and would leave them behind.
Status CheckNotOfCompose(const Json& body);

}  // namespace swarm::dockerapi
