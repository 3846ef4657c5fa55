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

}  // namespace swarm::access
