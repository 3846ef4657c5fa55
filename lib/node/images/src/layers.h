// Unpacked layers. What a layer's folder holds depends on the layers below it (hard links, the
// modes of implicit folders), so it is known by its chain id, the digest of the whole stack.
// layers/<chain id> is a symbolic link that says "<folder in l/> <bytes>". It is made last.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "base/fd.h"
#include "disk.h"
#include "helper.h"
#include "swarm/status.h"
#include "workers.h"

namespace swarm::images {

// Threading: [blocking].
class Layers {
 public:
  // Where the archive of a layer is, or will be.
  struct Archive {
    std::string complete;
    std::string partial;  // during its download
  };
  class Unpacking;

  Layers(Disk& disk, const Helper& helper) : disk_(disk), helper_(helper) {}

  // Removes the folders that were not finished.
  Status Open();
  // [any] None if one of them is not unpacked.
  std::optional<std::vector<std::string>> PathsOf(const std::vector<std::string>& chain_ids) const;
  // Begins to unpack the last of `chain_ids`; null if it is there. To avoid deadlocks, a caller
  // begins and finishes lower layers before higher ones.
  Result<std::unique_ptr<Unpacking>> Begin(std::vector<std::string> chain_ids, Archive archive,
                                           const std::stop_token& stop);
  // Forgets all others, and returns their bytes. Their folders are added to `doomed`.
  std::uint64_t KeepOnly(const std::set<std::string>& chain_ids, std::vector<std::string>& doomed);

 private:
  struct Layer {
    std::string folder;
    std::uint64_t bytes = 0;
  };

  Status Record(const std::string& chain_id, const std::string& folder, const std::string& bytes);

  Disk& disk_;
  const Helper& helper_;
  KeyedLocks unpacking_;
  mutable std::mutex mutex_;
  std::map<std::string, Layer> layers_;  // by chain id; guarded by mutex_
};

// A layer that is being unpacked, beside its download and the layers below it. It counts only when
// its digest is right; until then, destroying this object removes it. Threading: [blocking].
class Layers::Unpacking {
 public:
  Unpacking(Layers& layers, std::shared_ptr<void> lock, std::vector<std::string> chain_ids,
            Archive archive);
  ~Unpacking() { Discard(); }
  Unpacking(const Unpacking&) = delete;
  Unpacking& operator=(const Unpacking&) = delete;

  // Begins anew if it has begun before.
  Status Start();
  // Call it when the layers below are unpacked.
  Status UseLowerLayers();
  // Call it after that, when the archive is complete.
  Status Finish(const std::string& diff_id, const std::stop_token& stop);

 private:
  void Discard();

  Layers& layers_;
  const std::shared_ptr<void> lock_;
  const std::vector<std::string> chain_ids_;
  const Archive archive_;
  std::string folder_;  // empty: there is nothing to remove
  base::Fd progress_;
  std::unique_ptr<HelperProcess> process_;
};

}  // namespace swarm::images
