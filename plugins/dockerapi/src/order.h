// What a new container asks of its engine.
#pragma once

#include <string>
#include <vector>

#include "engine.h"
#include "json_message.h"
#include "placing.h"

namespace swarm::dockerapi {

struct Order {
  Needs needs;
  std::string image;
  std::string engine;  // that a network or a volume names, as in "db7/data"; empty: any
  std::vector<std::string> warnings;
};

// Reads the body of POST /containers/create, and takes out of it what no engine understands:
// expressions in the environment become labels, and "db7/data" becomes "data".
Result<Order> ReadOrder(const std::vector<EnginePtr>& engines, Json* body);

}  // namespace swarm::dockerapi
