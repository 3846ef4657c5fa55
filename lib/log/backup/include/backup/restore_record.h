// The object that a restore adds to the store. It tells components that the nodes may have newer
// state than the store.
#pragma once

#include <cstdint>
#include <optional>

#include "swarm/store.h"
#include "swarm/times.h"

namespace swarm::backup {

// The kind of the resource, and the ID of both the resource and its extension.
inline constexpr const char* kRestoreKind = "swarmd.restore";
inline constexpr const char* kRestoreId = "restore000000000000000000";

struct RestoreRecord {
  WallTime time;            // of the restore, by the clock of the restored manager
  std::uint64_t index = 0;  // an object of a higher version was written after the restore
};

// Returns nothing if the cluster was never restored.
inline std::optional<RestoreRecord> LastRestore(const Reader& reader) {
  const auto record = reader.Get<pb::Resource>(kRestoreId);
  if (!record) return std::nullopt;
  return RestoreRecord{ToWallTime(record->meta().created_at()), record->meta().version().index()};
}

}  // namespace swarm::backup
