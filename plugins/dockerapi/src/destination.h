// Who answers a request whose body is still to come.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "request.h"
#include "way.h"

namespace swarm::dockerapi {

struct Destination {
  struct Engine {
    std::string name;
    Way way;
  };
  // None: the server's handler answers. One: it is joined to the client. Several: all of them get
  // the request, and the client sees their progress in one answer.
  std::vector<Engine> engines;
  // What the engines are asked for, without the version. Empty: as the client said it.
  std::string target;
  // For the client, before the progress of several engines.
  std::string note;
  // In place of all that.
  std::optional<Answer> refusal;
};

// Calls `go` once, now or later, on any thread. The request lasts until then. Must not block.
using Guide = std::function<void(const Request& request, std::function<void(Destination)> go)>;

}  // namespace swarm::dockerapi
