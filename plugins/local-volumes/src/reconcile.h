// Updates the store's records of a node's volumes (its "copies", see copies.h) to match the list of
// volumes that the node has sent.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "copies.h"
#include "tie_cache.h"

namespace swarm::local_volumes {

using VolumesByName = std::map<std::string, NodeVolume>;

// Returns the writes, or none if the store is up to date. `before` is the store from before the
// node was asked. The list says nothing about copies that have changed since, so the writes leave
// those alone. `may_have_rebooted` means that the node may have rebooted since its last list.
// Threading: [any]; a pure function.
std::vector<TransactionFn> Reconcile(const ViewPtr& before, const pb::Node& node,
                                     const VolumesByName& listed, WallTime now,
                                     bool may_have_rebooted = false);

// Returns whether the volume should be deleted: either it is a slot's anonymous volume that is
// empty or has expired, and whose service is gone, or it holds the files that a restore replaced,
// and has expired.
bool HasExpired(const Reader& store, const std::string& node_id, const NodeVolume& listed,
                WallTime now);

// Describes those listed anonymous volumes of slots that are still empty. `before` is the store at
// the time of the request.
TieCache::UnwrittenVolumes UnwrittenVolumesIn(const Reader& before, const std::string& node_id,
                                              const VolumesByName& listed, WallTime now);

}  // namespace swarm::local_volumes
