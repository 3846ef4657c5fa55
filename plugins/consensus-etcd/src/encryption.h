// The encryption of what is stored in etcd.
//
// All managers share a data key. The group's record holds one copy of it for each member, encrypted
// for a public key that the member derives from its own log key (NodeInfo::log_key, the secret in
// its key file). So the data key is on no disk, and a manager that was away while it changed needs
// no other manager to learn the new one.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "etcd_records.pb.h"
#include "swarm/runtime.h"
#include "swarm/settings.h"
#include "swarm/status.h"
#include "wal/cipher.h"

namespace swarm::etcd {

std::string PublicKeyOf(std::string_view log_key);
// Returns the node's current log key, and the pending one if it has one.
std::vector<std::string> LogKeysOf(const NodeInfo& node);

// Returns a group with a new id and data key, and without members.
records::Group NewGroup(Random& random);
// Adds a member with a new id.
records::Member& AddMember(records::Group& group, const std::string& node_id, Random& random);
// Both return null if there is no such member.
const records::Member* FindMember(const records::Group& group, std::uint64_t id);
const records::Member* FindNode(const records::Group& group, const std::string& node_id);

// Gives the group a new data key for the entries after `last_index`. `exposed` means that the
// earlier keys may have leaked, so all data that they have encrypted must be replaced now.
void RotateKey(records::Group& group, std::uint64_t last_index, bool exposed, Random& random);
bool HasExposedKeys(const records::Group& group);

// Returns InvalidArgument if a member's public key is not usable.
Result<records::SealedGroup> SealGroup(const records::Group& group, const std::string& cluster_id,
                                       Runtime& runtime);
// Returns Unauthenticated if none of the log keys opens a copy of the data key, and DataLoss if the
// record is damaged.
Result<records::Group> OpenGroup(const records::SealedGroup& sealed,
                                 const std::vector<std::string>& log_keys);

// The sealer uses the group's current data key. The unsealer uses all its keys.
std::unique_ptr<wal::Sealer> SealerFor(const records::Group& group, Runtime& runtime);
std::shared_ptr<wal::Unsealer> UnsealerFor(const records::Group& group);

// These return DataLoss unless the bytes are intact and were written for that place in the log.
Result<records::Batch> OpenBatch(wal::Unsealer& keys, std::string_view sealed);
Result<std::string> SealImage(wal::Sealer& key, std::uint64_t index, std::string_view image);
Result<std::string> OpenImage(wal::Unsealer& keys, std::uint64_t index, std::string_view sealed);

inline std::uint64_t LastIndexOf(const records::Batch& batch) {
  return batch.first_index() + batch.entries_size() - 1;
}

}  // namespace swarm::etcd
