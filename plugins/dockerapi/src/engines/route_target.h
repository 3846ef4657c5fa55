// The destination of a request, decided before its body has arrived.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "engines/engine_endpoint.h"
#include "http/server.h"

namespace swarm::dockerapi {

struct RouteTarget {
  struct Engine {
    std::string name;
    EngineEndpoint endpoint;
  };
  // If empty, the server's handler answers. With one engine, the client is tunnelled to it. With
  // several, each gets the request, and the client sees their progress in one response.
  std::vector<Engine> engines = {};
  // The path and query to send to the engines, without the version. If empty, the client's are
  // used.
  std::string target = {};
  // A message that the client gets before the progress of several engines.
  std::string note = {};
  // If it is set, the client gets this response and the other members are ignored.
  std::optional<http::Response> refusal = {};
};

// Converts the target to a route of the HTTP server. [any]
http::Route ToRoute(RouteTarget target);

}  // namespace swarm::dockerapi
