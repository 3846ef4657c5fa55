// Says who answers a request whose body is still to come.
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
  // With no engine, the server's handler answers. One engine is joined to the client. Several all
  // get the request, and the client sees their progress in one response.
  std::vector<Engine> engines = {};
  // The path and query that the engines are asked for, without the version. If it is empty, they
  // get the client's.
  std::string target = {};
  // A line for the client, before the progress of several engines.
  std::string note = {};
  // If it is set, the client gets this response and the other members are ignored.
  std::optional<http::Response> refusal = {};
};

// Returns the route that makes the server do so. [any]
http::Route ToRoute(RouteTarget target);

}  // namespace swarm::dockerapi
