// Containers that are being created. The lists of their engines lack them, but they take up room.
#pragma once

#include <list>
#include <optional>
#include <string>

#include "engines/container_info.h"
#include "swarm/runtime.h"

namespace swarm::dockerapi {

struct PendingCreate {
  std::string engine;  // its address
  ContainerInfo container;
  std::optional<SteadyTime> created;  // lists that are asked for later have the container
};
using PendingCreates = std::list<PendingCreate>;

}  // namespace swarm::dockerapi
