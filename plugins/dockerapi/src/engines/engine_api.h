// The functions through which other routes use engines. They work on every node, with the node's
// own engine or with a pool. Threading: [loop].
#pragma once

#include <memory>
#include <string>

#include "api.h"
#include "engines/engines.h"

namespace swarm::dockerapi {

// Forwards a request about containers, local networks or local volumes, and returns the whole
// response. Finds the object's engine, or chooses an engine for a new object. The request may be a
// changed copy of the client's. Not for streams. Fails with NotFound if there is no engine.
AsyncResponse ForwardToEngine(Api& api, const Request& request);

// Returns the array of local networks that fit the filters of GET /networks. It is empty without
// engines. Fails if there are engines and none answers.
Async<Result<Json>> ListLocalNetworks(Engines& engines, const Request& request);

// Returns {"Volumes":[...],"Warnings":...} for GET /volumes. Warnings name engines that failed.
Async<Json> ListLocalVolumes(Engines& engines, const Request& request);

// Sends a request like POST /networks/prune to all engines, and adds their replies to `*whole`:
// lists are joined and numbers are summed. Fails if any engine returns an error, or if no engine
// answers.
Async<Status> MergeFromEngines(Engines& engines, const Request& request, Json* whole);

// Returns an object for GET /info: the whole answer of the node's engine, or the sums of a pool
// with Driver, DriverStatus and Warnings. It is {} without engines, and has only Warnings if the
// node's engine does not answer.
Async<Json> EngineInfo(Engines& engines, const Request& request);

// Writes the events of all engines to a response to GET /events that has already begun, until the
// returned handle is destroyed. Calls neither End nor OnGone on the exchange, but calls Abort if
// the client reads too slowly. `done` runs only if the query has `until`, once the engines have
// sent all events up to that time.
[[nodiscard]] std::shared_ptr<void> WriteEngineEvents(Engines& engines,
                                                      std::shared_ptr<Exchange> exchange,
                                                      Function<void(Status)> done);

}  // namespace swarm::dockerapi
