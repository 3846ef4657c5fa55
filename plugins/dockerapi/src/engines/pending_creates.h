// Containers that are being created. Their engines do not list them yet, but they count in
// placement.
#pragma once

#include <list>
#include <optional>
#include <string>

#include "engines/container_info.h"
#include "swarm/runtime.h"

namespace swarm::dockerapi {

struct PendingCreate {
  std::string engine;  // the engine's address
  ContainerInfo container;
  std::optional<SteadyTime> created;  // the engine lists the container from this time on
};
using PendingCreates = std::list<PendingCreate>;

}  // namespace swarm::dockerapi
