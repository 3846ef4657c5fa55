// Manages unpacked layers. The content of a layer's folder depends on the layers below it (hard
// links, the modes of implicit folders), so a layer is identified by its chain id, the digest of
// the whole stack. A layer's files are in a folder below l/. Once they are complete, the layer gets
// its record: the symbolic link layers/<chain id>, whose target is the text "<folder> <bytes>".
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
    std::string partial;  // the archive's path during its download
  };
  class Unpacking;

  Layers(Disk& disk, const Helper& helper) : disk_(disk), helper_(helper) {}

  // Removes the folders that were not finished.
  Status Open();
  // [any] Returns the folders of the layers, or nothing if any of them is not unpacked.
  std::optional<std::vector<std::string>> PathsOf(const std::vector<std::string>& chain_ids) const;
  // Begins to unpack the last layer of `chain_ids`. Returns null if it is unpacked already. To
  // avoid deadlocks, a caller begins and finishes lower layers before higher layers.
  Result<std::unique_ptr<Unpacking>> Begin(std::vector<std::string> chain_ids, Archive archive,
                                           const std::stop_token& stop);
  // Forgets all layers that are not in `chain_ids`, and returns their size. Adds their folders to
  // `to_delete`, for the caller to delete.
  std::uint64_t KeepOnly(const std::set<std::string>& chain_ids,
                         std::vector<std::string>& to_delete);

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

// A layer that is being unpacked, in parallel with its download and with the layers below it. The
// layer is recorded only once its digest is verified. Until then, the destructor removes it.
// Threading: [blocking].
class Layers::Unpacking {
 public:
  Unpacking(Layers& layers, std::shared_ptr<void> lock, std::vector<std::string> chain_ids,
            Archive archive);
  ~Unpacking() { Discard(); }
  Unpacking(const Unpacking&) = delete;
  Unpacking& operator=(const Unpacking&) = delete;

  // Starts to unpack. A second call starts over.
  Status Start();
  // Call it when the layers below are unpacked.
  Status UseLowerLayers();
  // Call it after UseLowerLayers, when the archive is complete.
  Status Finish(const std::string& diff_id, const std::stop_token& stop);

 private:
  void Discard();

  Layers& layers_;
  const std::shared_ptr<void> lock_;
  const std::vector<std::string> chain_ids_;
  const Archive archive_;
  // The unfinished layer's folder, which is removed unless the layer gets recorded. May be empty.
  std::string folder_;
  base::Fd progress_;
  std::unique_ptr<HelperProcess> process_;
};

}  // namespace swarm::images
