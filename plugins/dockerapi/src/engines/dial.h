// Connects to an engine for requests that are passed on as bytes.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "engines/engine_endpoint.h"
#include "http/stream.h"

namespace swarm::dockerapi {

inline constexpr std::uint32_t kLargestEngineHead = 64 << 10;

// Connects and asks for the engine's newest version of the API: `done` gets 43 for 1.43, or an
// error after half a minute at the latest. The stream can be used from then on. Closing it ends the
// attempt. [io]
std::shared_ptr<http::Stream> DialEngine(http::IoThread& io, const EngineEndpoint& engine,
                                         Function<void(const Result<int>& newest)> done);

// Replaces the path and query of a client's request, and keeps its version.
void ReplaceTarget(const std::string& target, http::MessageHead* head);

// Returns a client's request as an engine is to get it: in a version that the engine has, and as
// the last request on its connection.
std::string FormatForEngine(http::MessageHead head, int newest);

}  // namespace swarm::dockerapi
