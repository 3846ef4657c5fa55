// The keys of one cluster in etcd. Their order lets one range cover the keys that are read or
// watched together. Blob, Batch, Position and the other types are messages of the namespace
// `records`.
//
//   blob/log/LAST/ID/N    pieces of a large batch
//   blob/snapshot/ID/N    pieces of a snapshot
//   log/LAST              a Blob with the Batch whose last entry is LAST
//   position              the Position, which every write of a batch compares and replaces
//   state/alive/LEASE     the member id of the manager that has this lease
//   state/group           the SealedGroup
//   state/leader          the leader's member id; ends with its lease
//   state/snapshot        the Snapshot
#pragma once

#include <cstdint>
#include <string>

#include "base/encoding.h"
#include "etcd_api.pb.h"

namespace swarm::etcd {

// Numbers in keys have a fixed width, so that they sort as numbers.
inline std::string Sortable(std::uint64_t number) { return base::FormatHex(number, 16); }

class Layout {
 public:
  // All keys are below PREFIX/v1/. The "v1" also keeps the keys of two clusters apart if one
  // cluster's prefix begins with the other cluster's prefix.
  explicit Layout(const std::string& prefix)
      : root_(prefix + (prefix.ends_with('/') ? "v1/" : "/v1/")) {}

  const std::string& root() const { return root_; }
  std::string blobs() const { return root_ + "blob/"; }
  std::string Piece(const std::string& blob, std::uint32_t number) const {
    return blobs() + blob + "/" + Sortable(number);
  }
  std::string log() const { return root_ + "log/"; }
  std::string Batch(std::uint64_t last_index) const { return log() + Sortable(last_index); }
  std::string position() const { return root_ + "position"; }
  std::string state() const { return root_ + "state/"; }
  std::string alive() const { return state() + "alive/"; }
  std::string group() const { return state() + "group"; }
  std::string leader() const { return state() + "leader"; }
  std::string snapshot() const { return state() + "snapshot"; }
  // Returns the first key after all of the above.
  std::string end() const { return root_ + "state0"; }

 private:
  std::string root_;
};

// The prefixes of blob names.
inline constexpr char kLogBlobs[] = "log/";
inline constexpr char kSnapshotBlobs[] = "snapshot/";

// Makes the transaction take effect only if `key` was last written at `revision`. Revision 0
// requires the key to be absent.
void AddCompare(api::TxnRequest& txn, const std::string& key, std::int64_t revision);
void AddPut(api::TxnRequest& txn, const std::string& key, std::string value,
            std::int64_t lease = 0);
// Deletes the keys in [first, end), or only `first` if `end` is empty.
void AddDelete(api::TxnRequest& txn, const std::string& first, const std::string& end = "");

}  // namespace swarm::etcd
