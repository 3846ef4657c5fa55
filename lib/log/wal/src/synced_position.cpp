#include "wal/synced_position.h"

#include <array>
#include <cstring>
#include <memory>
#include <string>

#include "base/crc32c.h"

namespace swarm::wal {
namespace {

// Little-endian: the two numbers of the segment's name, the offset, and the checksum of these.
using PositionWords = std::array<std::uint64_t, 4>;

std::string_view BytesOf(const PositionWords& words) {
  return {reinterpret_cast<const char*>(words.data()), sizeof words};
}

std::uint32_t ChecksumOf(const PositionWords& words) {
  return base::Crc32c(BytesOf(words).substr(0, sizeof words - sizeof words.back()));
}

}  // namespace

std::optional<SyncedPosition> ReadSyncedPosition(FileSystem& files, std::string_view path) {
  PositionWords words{};
  const Result<std::unique_ptr<File>> file = files.Open(path, {});
  if (!file.ok()) return std::nullopt;
  const Result<std::string> bytes = file.value()->Read(0, sizeof words);
  if (!bytes.ok() || bytes->size() != sizeof words) return std::nullopt;
  std::memcpy(words.data(), bytes->data(), sizeof words);
  if (words.back() != ChecksumOf(words)) return std::nullopt;
  return SyncedPosition{{words[0], Index(words[1])}, words[2]};
}

void WriteSyncedPosition(File& file, const SyncedPosition& position) {
  PositionWords words{position.segment.sequence, position.segment.first.value(), position.offset};
  words.back() = ChecksumOf(words);
  static_cast<void>(file.Write(0, BytesOf(words)));
}

}  // namespace swarm::wal
