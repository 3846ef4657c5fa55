// Collects the facts about each engine that matter for placing a new object.
#pragma once

#include <string>
#include <vector>

#include "api.h"
#include "engines/placement.h"
#include "json_message.h"

namespace swarm::dockerapi {

struct PoolInventory {
  std::vector<EngineInventory> engines;  // only the engines that have answered
  SteadyTime taken;                      // objects created after this time may be missing
  std::string note;                      // a suffix for errors, such as " (db8 does not answer)"
};

Async<PoolInventory> TakeInventory(Api& api, const Requirements& requirements);

// Sets the limits and ports of a container from its HostConfig.
void ReadHostConfig(const Json& host, ContainerInfo* out);
// Returns "web" for a listed container with the names "/proxy/alias" and "/web".
std::string ListedName(const Json& container);
// Returns the Compose project of a container, network or volume, or "".
std::string ComposeProjectOf(const Json& object);

}  // namespace swarm::dockerapi
