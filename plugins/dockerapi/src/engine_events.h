// What engines tell of, for a client that listens.
#pragma once

#include <memory>

#include "engines.h"
#include "server.h"

namespace swarm::dockerapi {

// Writes the events of all engines to the answer, a JSON object a line, also of those that come
// later. Ends its part once the engines have told everything up to the time that the client named.
// Where events may be missing, the event `daemon events-lost` says so.
void TellEvents(Engines& engines, const std::shared_ptr<Exchange>& exchange);

}  // namespace swarm::dockerapi
