// Removes images, and the blobs and layers that no image needs.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "catalog.h"
#include "disk.h"
#include "images/store.h"
#include "layers.h"

namespace swarm::images {

// Threading: [blocking].
class Collector {
 public:
  Collector(Disk& disk, Catalog& catalog, Layers& layers, const Clock& clock,
            const StoreOptions& options)
      : disk_(disk), catalog_(catalog), layers_(layers), clock_(clock), options_(options) {}

  // Protects blobs and layers that no image in the catalog needs yet, until the result is
  // destroyed. `keys` are digests or chain ids. The result may be destroyed on any thread.
  std::shared_ptr<void> Pin(std::vector<std::string> keys);

  // See Store::Remove and Store::Prune.
  Result<Removed> Remove(const std::string& image, bool force);
  Result<Removed> Prune(bool loaded);
  // Removes unused images if the disk would be fuller than the threshold with `incoming` more
  // bytes.
  void Collect(std::uint64_t incoming);
  // Removes all unused images that were not loaded on this node, unless collection is turned off.
  // Call it when the disk is full.
  // Returns whether that freed any space.
  bool CollectAll();
  // Removes the blobs and layers that no image needs, and returns the bytes freed.
  std::uint64_t Sweep();

 private:
  // Returns the manifests of the images that no task uses: nameless images first, then the least
  // recently used.
  std::vector<std::string> Unused(Duration at_least) const;
  bool IsAbove(unsigned percent, std::uint64_t incoming) const;
  void Report(const Removed& removed) const;

  Disk& disk_;
  Catalog& catalog_;
  Layers& layers_;
  const Clock& clock_;
  const StoreOptions& options_;
  // Held during a sweep. Pin waits for it, so that a sweep cannot remove a file that was just
  // pinned.
  std::mutex sweeping_;
  std::mutex mutex_;
  std::multiset<std::string> pinned_;  // guarded by mutex_
};

}  // namespace swarm::images
