// Streamed responses, which last for as long as the client listens.
#pragma once

#include <string>

#include "api.h"

namespace swarm::dockerapi {

// Begins a response with this content type, and runs `writer` until it ends or the client leaves.
// If `writer` fails, the connection is aborted, so that the client sees an incomplete response.
AsyncResponse StreamResponse(Api& api, const Call& call, std::string type, Async<Status> writer);
// Like the function above, with the headers of `head`.
AsyncResponse StreamResponse(Api& api, const Call& call, const Response& head,
                             Async<Status> writer);

// Writes a piece of the response. The result is false if the client has disconnected.
Future<bool> WritePiece(Exchange& exchange, std::string piece);

// The stream numbers in the frame headers of a task's output.
enum class OutputStream : char { kStdout = 1, kStderr = 2, kSystemError = 3 };
// Adds the header that tells clients which stream the content belongs to.
std::string OutputFrame(OutputStream stream, const std::string& content);
// Returns the content type of output, which has frames unless it comes from a terminal.
inline const char* OutputType(bool terminal) {
  return terminal ? "application/vnd.docker.raw-stream"
                  : "application/vnd.docker.multiplexed-stream";
}

}  // namespace swarm::dockerapi
