// Threading: [any].
#pragma once

#include <string>

#include "access/owner_records.h"
#include "swarm/store.h"

namespace swarm::access {

// An administrator may have given the volume to another stack than that of its first user.
inline std::string OwningStack(const Reader& store, const std::string& volume,
                               const std::string& first) {
  const auto records = store.Find<pb::Resource>(By::Name(OwnerRecordName(kOwnedVolume, volume)));
  const auto owner = records.ok() && !records->empty() ? OwnerIn(*records->front()) : std::nullopt;
  return owner && !owner->stack.empty() ? owner->stack : first;
}

// The stack whose deployers may read what `first` has left of a volume, such as its backups. Only
// an administrator's decision passes that right on, and it may leave the right to no stack.
inline std::string StackWithRights(const Reader& store, const std::string& volume,
                                   const std::string& first) {
  const auto records = store.Find<pb::Resource>(By::Name(OwnerRecordName(kOwnedVolume, volume)));
  if (!records.ok() || records->empty() ||
      records->front()->annotations().labels().contains(kAutomaticLabel))
    return first;
  return OwnerIn(*records->front()).value_or(Owner{"", "", first}).stack;
}

}  // namespace swarm::access
