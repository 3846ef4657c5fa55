// Brings the stored copies of a node into line with what the node has listed.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "copies.h"

namespace swarm::local_volumes {

using VolumesByName = std::map<std::string, NodeVolume>;

// Returns the writes; none if all is up to date. `before` is the store from before the node was
// asked. The list says nothing about a copy that has changed since, so the writes leave those
// alone. Threading: [any]; a pure function.
std::vector<TransactionFn> Reconcile(const ViewPtr& before, const pb::Node& node,
                                     const VolumesByName& listed, WallTime now);

}  // namespace swarm::local_volumes
