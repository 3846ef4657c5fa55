// Whether all managers know cluster volumes. SwarmKit's generation of 2021, which Docker Engines
// before version 23 have, does not: a change of a volume makes such a manager drop the whole log
// entry, and from then on its state differs from everybody else's.
#pragma once

#include <string_view>

#include "swarm/status.h"
#include "swarm/store.h"

namespace swarm::generation {

// FailedPrecondition, with the manager's name, while a manager cannot take changes of cluster
// volumes. Nobody may write a volume then. `self`: the id of this node, which can.
Status CheckVolumesMayChange(const Reader& reader, std::string_view self);

}  // namespace swarm::generation
