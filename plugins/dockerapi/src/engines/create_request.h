// Reads the placement requirements from a request to create a container.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "engines/engine.h"
#include "engines/placement.h"

namespace swarm::dockerapi {

struct CreateRequest {
  Requirements requirements;
  std::string image;
  std::string engine;  // the engine named in a network or volume ("db7/data"); empty if none
  std::vector<std::string> warnings;
};

// Reads the body of POST /containers/create, and removes from it what no engine understands:
// placement expressions in the environment become labels, and names lose their engine prefix
// ("db7/data" becomes "data").
Result<CreateRequest> ReadCreateRequest(const std::vector<EnginePtr>& engines, Json* body);

// Returns whether every engine has a network of this name.
bool IsPredefinedNetworkName(std::string_view name);

// Returns NetworkingConfig.EndpointsConfig of a create request, or null if it is not an object.
Json* FindEndpointsConfig(Json& body);

}  // namespace swarm::dockerapi
