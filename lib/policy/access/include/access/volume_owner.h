// Finds the stack that owns a volume. Threading: [any].
#pragma once

#include <string>

#include "access/owner_records.h"
#include "swarm/store.h"

namespace swarm::access {

// Returns the volume's owner. That is `first`, the stack that used the volume first, unless an
// administrator has given the volume to another stack.
inline std::string OwningStack(const Reader& store, const std::string& volume,
                               const std::string& first) {
  const auto records = store.Find<pb::Resource>(By::Name(OwnerRecordName(kOwnedVolume, volume)));
  const auto owner = records.ok() && !records->empty() ? OwnerIn(*records->front()) : std::nullopt;
  return owner && !owner->stack.empty() ? owner->stack : first;
}

// Returns the stack whose deployers may read a volume's old data, such as its backups. That is
// `first`, the stack that wrote the data, unless an administrator's owner record says otherwise.
// The result is empty if that record names no stack.
inline std::string StackWithRights(const Reader& store, const std::string& volume,
                                   const std::string& first) {
  const auto records = store.Find<pb::Resource>(By::Name(OwnerRecordName(kOwnedVolume, volume)));
  if (!records.ok() || records->empty() ||
      records->front()->annotations().labels().contains(kAutomaticLabel))
    return first;
  return OwnerIn(*records->front()).value_or(Owner{"", "", first}).stack;
}

}  // namespace swarm::access
