// Those of a node's executors that have local volumes.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "executor_choice.h"
#include "swarm/runtime.h"
#include "volumes/store.h"

namespace swarm::agent {

using volumes::NodeVolume;

struct NamedStore {
  std::string executor;
  volumes::VolumeStore* store;
};
// The default executor comes first.
using VolumeStores = std::vector<NamedStore>;
VolumeStores VolumeStoresOf(const Executors& executors);
// Whether the executor's tasks get the node's volumes. Unavailable while that is unknown.
Result<bool> UsesNodeVolumes(const NamedStore& store);
// The index of the store that gets a new volume: that of `executor`, or else the first one whose
// tasks can read it.
Result<std::size_t> StoreForNewVolume(const VolumeStores& stores, const std::string& executor);

// One answer for each store, in their order. Volumes have the name of their executor.
using VolumeLists = std::vector<Result<std::vector<NodeVolume>>>;
// Asks all stores at once; there is at least one. `done` runs on the loop, if `owner` still exists.
void ListStores(const VolumeStores& stores, bool fresh_sizes, const std::weak_ptr<Loop>& loop,
                const std::weak_ptr<void>& owner, Function<void(VolumeLists)> done);

// Sets the probe of each volume whose path is known. `done` runs as that of ListStores.
void ProbeVolumes(const VolumeStores& stores, std::vector<NodeVolume> volumes,
                  const std::weak_ptr<Loop>& loop, const std::weak_ptr<void>& owner,
                  Function<void(std::vector<NodeVolume>)> done);
// A folder that no executor lists.
NodeVolume PreexistingFolder(const std::string& path);

// Returns the volume as managers may see it: without passwords, and small enough for one message.
NodeVolume ForManagers(NodeVolume volume);

}  // namespace swarm::agent
