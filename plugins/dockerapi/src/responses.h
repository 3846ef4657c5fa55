// The responses that routes have in common.
#pragma once

#include <string>
#include <string_view>

#include "request.h"

namespace swarm::dockerapi {

Response JsonResponse(std::string json, int status = 200);
Response EmptyResponse(int status = 200);
// Clients show these as "Error response from daemon: ...".
Response ErrorResponse(int status, const std::string& message);
Response ErrorResponse(const Status& status);

// A route returns this if it has begun a streamed response, or has handed its Exchange to other
// code that replies.
inline Response Streamed() { return EmptyResponse(0); }

// Adds the headers by which clients identify the server. Serve adds them to the routes' responses.
Response WithApiHeaders(Response response);

}  // namespace swarm::dockerapi
