// The list of a volume's files, from which a backup is made file by file. swarm-volume writes the
// list on the node, and swarm-backup reads it on the leader. Backups contain such lists, so the
// fields must never change.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>

#include "volumes/encoding.h"

namespace swarm::volumes {

// A folder precedes its entries, and those are sorted by name. The volume's root has the depth 1.
struct ListedFile {
  auto Fields(this auto& m) {
    return std::tie(m.depth, m.name, m.mode, m.user, m.group, m.size, m.seconds, m.nanos,
                    m.link_target, m.attributes, m.extents, m.links, m.inode, m.changed_at, m.flags,
                    m.staged_at);
  }

  std::int64_t depth = 0;  // 0 marks the end of the list
  std::string name{};
  std::int64_t mode = 0;
  std::int64_t user = 0;
  std::int64_t group = 0;
  std::int64_t size = 0;  // only for a regular file
  std::int64_t seconds = 0;
  std::int64_t nanos = 0;
  std::string link_target{};
  std::string attributes{};  // names and values in base64, each followed by NUL
  std::string extents{};     // for a sparse file, the offset and length of each part with data
  std::int64_t links = 0;
  std::int64_t inode = 0;       // unique within the volume
  std::int64_t changed_at = 0;  // the ctime, in nanoseconds
  std::int64_t flags = 0;
  std::int64_t staged_at = 0;  // with kStagedFile, the offset of the file's staged copy
};

// The file has changed since the last backup, so the leader will probably read it.
inline constexpr std::int64_t kChangedFile = 1;
// The file could change again without a new ctime, so the next backup must read it too.
inline constexpr std::int64_t kUnsettledFile = 2;
inline constexpr std::int64_t kStagedFile = 4;

// A request for a block consists of a ListedFile whose name is the file's path, and the block's
// number. The answer begins with one of the three bytes below.
inline constexpr std::int64_t kBlockBytes = std::int64_t{1} << 20;
inline constexpr char kBlockFollows = 'd';
inline constexpr char kBlockIsZeros = 'z';
inline constexpr char kBlockIsGone = 'g';  // the file has changed since it was listed

}  // namespace swarm::volumes
