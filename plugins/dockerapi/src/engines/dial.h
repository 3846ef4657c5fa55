// Connects to an engine for requests that are passed on as bytes.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "engines/engine_endpoint.h"
#include "http/stream.h"

namespace swarm::dockerapi {

inline constexpr std::uint32_t kLargestEngineHead = 64 << 10;

// Connects and finds the version of the API in which the engine takes the request: `done` gets 43
// for 1.43, 0 if the request names none, or an error after half a minute at the latest. The stream
// can be used from then on. Closing it ends the attempt. [io]
std::shared_ptr<http::Stream> DialEngine(http::IoThread& io, const EngineEndpoint& engine,
                                         const http::MessageHead& request,
                                         Function<void(const Result<int>& version)> done);

// Replaces the path and query of a client's request, and keeps its version.
void ReplaceTarget(const std::string& target, http::MessageHead* head);

// Returns a client's request as an engine is to get it: in the version from DialEngine, and as
// the last request on its connection.
std::string FormatForEngine(http::MessageHead head, int version);

}  // namespace swarm::dockerapi
