// swarmctl ties a service to the node that has a folder of its project, by the node's id. A machine
// that joins again has a new one.
// Threading: [any]; a pure function.
#pragma once

#include <optional>

#include "copies.h"

namespace swarm::local_volumes {

// The specification with the id of the node that has the folder now, if that is another.
std::optional<pb::ServiceSpec> FollowProjectFolders(const Reader& store,
                                                    const pb::Service& service);

}  // namespace swarm::local_volumes
