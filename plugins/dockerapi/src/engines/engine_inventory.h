// Asks the engines what is on them, as far as it matters for the place of something new.
#pragma once

#include <string>
#include <vector>

#include "api.h"
#include "engines/placement.h"
#include "json_message.h"

namespace swarm::dockerapi {

struct PoolInventory {
  std::vector<EngineInventory> engines;  // those that answer
  SteadyTime taken;                      // objects that came later may be missing
  std::string note;                      // for errors: " (db8 does not answer)"
};

Async<PoolInventory> TakeInventory(Api& api, const Requirements& requirements);

// Sets the limits and ports of a container from its HostConfig.
void ReadHostConfig(const Json& host, ContainerInfo* out);
// Returns "web" for a listed container with the names "/proxy/alias" and "/web".
std::string ListedName(const Json& container);
// Returns the Compose project of a container, network or volume, or "".
std::string ComposeProjectOf(const Json& object);

}  // namespace swarm::dockerapi
