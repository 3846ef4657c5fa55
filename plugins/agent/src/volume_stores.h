// Access to the local volumes of a node's executors. A "store" here is one executor's interface to
// its volumes, not the cluster's store.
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
// Returns whether the executor's tasks use the node's volumes, or Unavailable while that is
// unknown.
Result<bool> UsesNodeVolumes(const NamedStore& store);
// Returns the index of the store that gets a new volume: the store of `executor`, or else the first
// store whose tasks can read the volume.
Result<std::size_t> StoreForNewVolume(const VolumeStores& stores, const std::string& executor);

// One answer for each store, in their order. Each volume names its executor.
using VolumeLists = std::vector<Result<std::vector<NodeVolume>>>;
// Asks all stores concurrently. `stores` must not be empty. `done` runs on the loop, if `owner`
// still exists.
void ListStores(const VolumeStores& stores, bool fresh_sizes, const std::weak_ptr<Loop>& loop,
                const std::weak_ptr<void>& owner, Function<void(VolumeLists)> done);

// Finds out what is at each volume's path, if the path is known, and sets the volume's `probe`.
// `done` runs as in ListStores.
void ProbeVolumes(const VolumeStores& stores, std::vector<NodeVolume> volumes,
                  const std::weak_ptr<Loop>& loop, const std::weak_ptr<void>& owner,
                  Function<void(std::vector<NodeVolume>)> done);
// Describes a folder that no executor lists as a volume.
NodeVolume PreexistingFolder(const std::string& path);

// Returns the volume as managers may see it: without passwords, and small enough for one message.
NodeVolume ForManagers(NodeVolume volume);

}  // namespace swarm::agent
