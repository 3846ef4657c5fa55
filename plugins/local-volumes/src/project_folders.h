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

// Puts the node `present` in the place of `former`, in the labels of folders and the constraints.
pb::ServiceSpec WithNode(pb::ServiceSpec spec, const std::string& former,
                         const std::string& present);

}  // namespace swarm::local_volumes
