// Checks whether all managers support cluster volumes. The SwarmKit of 2021, in Docker Engines
// before version 23, does not. A change of a volume makes such a manager drop the whole log entry,
// and from then on its state differs from that of the other managers.
#pragma once

#include <string_view>

#include "swarm/status.h"
#include "swarm/store.h"

namespace swarm::generation {

// Fails with FailedPrecondition and the manager's name while any manager cannot apply changes of
// cluster volumes. No volume may be written then. `self` is this node's ID, which is not checked.
Status CheckVolumesMayChange(const Reader& reader, std::string_view self);

}  // namespace swarm::generation
