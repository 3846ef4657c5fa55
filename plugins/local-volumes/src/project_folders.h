// Keeps services with the folders of their Compose project, which they bind-mount. swarmctl
// constrains a service to the node that has such a folder, by the node's ID, but a machine that
// joins again gets a new ID.
// Threading: [any]; a pure function.
#pragma once

#include <optional>

#include "copies.h"

namespace swarm::local_volumes {

// Returns the specification with the ID of the node that has the folder now, or nullopt if that
// node is unchanged.
std::optional<pb::ServiceSpec> FollowProjectFolders(const Reader& store,
                                                    const pb::Service& service);

// Replaces the node ID `former` by `present` in the folder labels and in the constraints.
pb::ServiceSpec WithNode(pb::ServiceSpec spec, const std::string& former,
                         const std::string& present);

}  // namespace swarm::local_volumes
