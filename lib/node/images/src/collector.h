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

  // Keeps blobs and layers, by digest or chain id, that no image in the catalog needs yet. The
  // result may be destroyed on any thread.
  std::shared_ptr<void> Pin(std::vector<std::string> keys);

  // As Store has them.
  Result<Removed> Remove(const std::string& image, bool force);
  Result<Removed> Prune(bool loaded);
  // Collects if the disk would be fuller than the threshold with `incoming` more bytes.
  void Collect(std::uint64_t incoming);
  // For a full disk: collects all that it may. Returns whether that freed anything.
  bool CollectAll();
  // Removes what no image needs, and returns its bytes.
  std::uint64_t Sweep();

 private:
  // The manifests of the images that no task uses: first those without a name, then the longest
  // unused.
  std::vector<std::string> Unused(Duration at_least) const;
  bool IsAbove(unsigned percent, std::uint64_t incoming) const;
  void Report(const Removed& removed) const;

  Disk& disk_;
  Catalog& catalog_;
  Layers& layers_;
  const Clock& clock_;
  const StoreOptions& options_;
  // A pin waits for this, so that nothing goes between its look at the disk and the pin.
  std::mutex sweeping_;
  std::mutex mutex_;
  std::multiset<std::string> pinned_;  // guarded by mutex_
};

}  // namespace swarm::images
