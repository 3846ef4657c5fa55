// How far a log has been synced, kept in a small file beside its segments.
//
// The segments alone cannot show that their end is missing: a log without its last file, or with
// zeros over its last records, is a valid shorter log. The position is written after each sync and
// is never synced itself. So it costs a commit no wait for the disk, and whatever a power cut
// leaves of it is true, if perhaps old. Other programs ignore the file, and only make the log
// longer, so it also stays true while they use the folder.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "swarm/files.h"
#include "wal/segment.h"

namespace swarm::wal {

inline constexpr std::string_view kSyncedPositionFile = "synced-position";

struct SyncedPosition {
  SegmentName segment;
  std::uint64_t offset = 0;
};

// None if the file is missing or damaged.
std::optional<SyncedPosition> ReadSyncedPosition(FileSystem& files, std::string_view path);

// Reports no failure, because the file then holds an older position or none.
void WriteSyncedPosition(File& file, const SyncedPosition& position);

}  // namespace swarm::wal
