// The records that the plugin `backup` keeps in the store, and that other plugins read.
// Threading: [any].
#pragma once

#include <string>

#include "kit/records.h"
#include "swarmd/v1/backup_repository.pb.h"

namespace swarm::backup {

inline constexpr kit::Records<swarmd::v1::BackupStatus> kStatuses(
    {.kind = "swarmd.backup-status",
     .prefix = "swarm-backup-",
     .description = "See `swarmctl backup ls`.",
     .max_count = kit::kNoLimit});

inline std::string StatusKey(const std::string& name, const std::string& node_id) {
  return kit::DerivedId(name) + "-" + node_id;
}

// Returns the backup status of one copy of a volume. A volume with a single copy keeps its status
// when it moves to another node.
inline swarmd::v1::BackupStatus StatusOf(const Reader& store, const std::string& name,
                                         const std::string& node_id) {
  auto status = kStatuses.Get(store, StatusKey(name, node_id));
  if (!status) status = kStatuses.Get(store, StatusKey(name, ""));
  return status.value_or(swarmd::v1::BackupStatus());
}

}  // namespace swarm::backup
