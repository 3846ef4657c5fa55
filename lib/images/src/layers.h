// Unpacked layers. What a layer's folder holds depends on the layers below it (hard links, the
// modes of implicit folders), so it is known by its chain id, the digest of the whole stack.
// layers/<chain id> is a symbolic link that says "<folder in l/> <bytes>". It is made last.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "disk.h"
#include "helper.h"
#include "swarm/status.h"
#include "workers.h"

namespace swarm::images {

// Threading: [blocking].
class Layers {
 public:
  Layers(Disk& disk, const Helper& helper) : disk_(disk), helper_(helper) {}

  // Removes the folders that were not finished.
  Status Open();
  // [any] None if one of them is not unpacked.
  std::optional<std::vector<std::string>> PathsOf(const std::vector<std::string>& chain_ids) const;
  // Unpacks the last of `chain_ids` on top of the others, unless it is there.
  Status Unpack(const std::vector<std::string>& chain_ids, const std::string& archive,
                const std::string& diff_id, const std::stop_token& stop);
  // Forgets all others, and returns their bytes. Their folders are added to `doomed`.
  std::uint64_t KeepOnly(const std::set<std::string>& chain_ids, std::vector<std::string>& doomed);

 private:
  struct Layer {
    std::string folder;
    std::uint64_t bytes = 0;
  };

  Status Fill(const std::string& folder, const std::vector<std::string>& chain_ids,
              const std::string& archive, const std::string& diff_id, const std::stop_token& stop);

  Disk& disk_;
  const Helper& helper_;
  KeyedLocks unpacking_;
  mutable std::mutex mutex_;
  std::map<std::string, Layer> layers_;  // by chain id; guarded by mutex_
};

}  // namespace swarm::images
