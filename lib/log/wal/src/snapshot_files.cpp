#include "wal/snapshot_files.h"

#include <algorithm>
#include <utility>

#include "base/crc32c.h"
#include "base/encoding.h"
#include "wal/wire.h"

namespace swarm::wal {
namespace {

constexpr std::string_view kSnapshotSuffix = ".snap";
constexpr std::string_view kBrokenSuffix = ".broken";
constexpr std::size_t kPiece = 4 << 20;
constexpr std::size_t kSnapshotReadSize = 16 << 20;

Status DamagedSnapshot(std::string_view why) { return Status(Code::kDataLoss, std::string(why)); }

bool ParseConfiguration(std::string_view bytes, std::vector<RaftId>& voters) {
  FieldReader reader(bytes);
  while (reader.Next()) {
    if (reader.IsNumber(1)) voters.emplace_back(reader.number());
  }
  return reader.ok();
}

bool ParsePosition(std::string_view bytes, Snapshot& snapshot) {
  FieldReader reader(bytes);
  while (reader.Next()) {
    if (reader.IsBytes(1) && !ParseConfiguration(reader.bytes(), snapshot.voters)) return false;
    if (reader.IsNumber(2)) snapshot.mark.index = Index(reader.number());
    if (reader.IsNumber(3)) snapshot.mark.term = Term(reader.number());
  }
  return reader.ok();
}

Result<std::string> ReadAll(FileSystem& files, const std::string& path) {
  SWARM_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, files.Open(path, {}));
  SWARM_ASSIGN_OR_RETURN(const std::uint64_t size, file->Size());
  std::string bytes;
  bytes.reserve(size);
  while (bytes.size() < size) {
    SWARM_ASSIGN_OR_RETURN(const std::string piece, file->Read(bytes.size(), kSnapshotReadSize));
    if (piece.empty()) break;
    bytes += piece;
  }
  return bytes;
}

Snapshot CopyOf(const SnapshotView& view) {
  constexpr std::size_t kRoomForTheFrame = 4 << 10;
  Snapshot snapshot{view.mark, {view.voters.begin(), view.voters.end()}, {}};
  snapshot.data.reserve(view.head.size() + view.tail.size() + kRoomForTheFrame);
  snapshot.data.append(view.head).append(view.tail);
  return snapshot;
}

Result<std::string> EncodeInPlace(Snapshot snapshot, Sealer& sealer) {
  std::string configuration;
  for (const RaftId voter : snapshot.voters) PutNumber(configuration, 1, voter.value());
  PutNumber(configuration, 5, 0);
  std::string position;
  PutBytes(position, 1, configuration);
  PutNumber(position, 2, snapshot.mark.index.value());
  PutNumber(position, 3, snapshot.mark.term.value());

  std::string file = std::move(snapshot.data);
  SWARM_RETURN_IF_ERROR(sealer.SealInPlace(file));
  std::string begin_of_body;
  PutBytesHeader(begin_of_body, 1, file.size());
  PutBytes(file, 2, position);
  std::string frame;
  PutNumber(frame, 1, base::Crc32c(file, base::Crc32c(begin_of_body)));
  PutBytesHeader(frame, 2, begin_of_body.size() + file.size());
  file.insert(0, frame + begin_of_body);
  return file;
}

}  // namespace

std::string SnapshotFileName(const SnapshotMark& mark) {
  return base::FormatHex(mark.term.value(), 16) + "-" + base::FormatHex(mark.index.value(), 16) +
         std::string(kSnapshotSuffix);
}

std::optional<SnapshotMark> ParseSnapshotFileName(std::string_view name) {
  if (name.size() != 33 + kSnapshotSuffix.size() || !name.ends_with(kSnapshotSuffix) ||
      name[16] != '-') {
    return std::nullopt;
  }
  const std::optional<std::uint64_t> term = base::ParseHex(name.substr(0, 16));
  const std::optional<std::uint64_t> index = base::ParseHex(name.substr(17, 16));
  if (!term || !index) return std::nullopt;
  return SnapshotMark{Index(*index), Term(*term)};
}

Result<std::string> EncodeSnapshot(const SnapshotView& snapshot, Sealer& sealer) {
  return EncodeInPlace(CopyOf(snapshot), sealer);
}

Result<Snapshot> DecodeSnapshot(std::string_view file, Unsealer& unsealer) {
  std::uint64_t crc = 0;
  std::string_view body;
  FieldReader frame(file);
  while (frame.Next()) {
    if (frame.IsNumber(1)) crc = frame.number();
    if (frame.IsBytes(2)) body = frame.bytes();
  }
  if (!frame.ok() || body.empty()) return DamagedSnapshot("not a snapshot file");
  if (crc == 0 || crc != base::Crc32c(body)) return DamagedSnapshot("wrong checksum");
  Snapshot snapshot;
  std::string_view sealed;
  FieldReader reader(body);
  while (reader.Next()) {
    if (reader.IsBytes(1)) sealed = reader.bytes();
    if (reader.IsBytes(2) && !ParsePosition(reader.bytes(), snapshot)) {
      return DamagedSnapshot("malformed position");
    }
  }
  if (!reader.ok()) return DamagedSnapshot("not a snapshot");
  SWARM_ASSIGN_OR_RETURN(snapshot.data, unsealer.Unseal(sealed));
  return snapshot;
}

Result<std::vector<SnapshotMark>> SnapshotFiles::List() {
  SWARM_ASSIGN_OR_RETURN(const std::vector<std::string> names, files_.List(directory_));
  std::vector<SnapshotMark> marks;
  for (const std::string& name : names) {
    if (const std::optional<SnapshotMark> mark = ParseSnapshotFileName(name)) {
      marks.push_back(*mark);
    }
  }
  std::sort(marks.begin(), marks.end(), [](const SnapshotMark& a, const SnapshotMark& b) {
    return std::pair(a.term, a.index) > std::pair(b.term, b.index);
  });
  return marks;
}

Result<std::optional<Snapshot>> SnapshotFiles::Load(Unsealer& unsealer,
                                                    std::vector<std::string>& broken) {
  SWARM_ASSIGN_OR_RETURN(const std::vector<SnapshotMark> marks, List());
  for (const SnapshotMark& mark : marks) {
    const std::string path = PathOf(SnapshotFileName(mark));
    SWARM_ASSIGN_OR_RETURN(const std::string bytes, ReadAll(files_, path));
    Result<Snapshot> snapshot = DecodeSnapshot(bytes, unsealer);
    if (snapshot.ok()) return std::optional<Snapshot>(*std::move(snapshot));
    if (snapshot.status().code() != Code::kDataLoss) {
      return snapshot.status().WithContext("snapshot " + path);
    }
    broken.push_back(path + std::string(kBrokenSuffix));
    SWARM_RETURN_IF_ERROR(files_.Rename(path, broken.back()));
  }
  return std::optional<Snapshot>();
}

Status SnapshotFiles::Save(const SnapshotView& snapshot, const std::function<bool()>& stop) {
  return SaveInPlace(CopyOf(snapshot), stop);
}

Status SnapshotFiles::SaveInPlace(Snapshot snapshot, const std::function<bool()>& stop) {
  const std::string path = PathOf(SnapshotFileName(snapshot.mark));
  SWARM_ASSIGN_OR_RETURN(const std::string bytes, EncodeInPlace(std::move(snapshot), *sealer_));
  Status status = Write(path, bytes, stop);
  if (status.ok()) return files_.SyncDirectory(directory_);
  // What is left of it would only be found to be damaged at the next start.
  static_cast<void>(files_.Remove(path));
  return status;
}

Status SnapshotFiles::Write(const std::string& path, std::string_view bytes,
                            const std::function<bool()>& stop) {
  SWARM_ASSIGN_OR_RETURN(const std::unique_ptr<File> file,
                         files_.Open(path, {.mode = OpenMode::kCreate, .permissions = 0600}));
  SWARM_RETURN_IF_ERROR(file->Truncate(0));
  for (std::size_t at = 0; at < bytes.size(); at += kPiece) {
    if (stop && stop()) return Status(Code::kCancelled, "snapshot " + path + ": stopped");
    // The log's syncs would otherwise wait behind one of the whole file.
    if (at > 0) SWARM_RETURN_IF_ERROR(file->Sync());
    SWARM_RETURN_IF_ERROR(file->Write(at, bytes.substr(at, kPiece)));
  }
  return file->Sync();
}

Result<Index> SnapshotFiles::CollectGarbage(const SnapshotMark& current, std::size_t keep) {
  SWARM_ASSIGN_OR_RETURN(const std::vector<SnapshotMark> marks, List());
  const auto found = std::find(marks.begin(), marks.end(), current);
  if (found == marks.end()) return Index(0);
  const auto older = static_cast<std::size_t>(found - marks.begin()) + 1;
  const std::size_t left = std::min(marks.size(), older + keep);
  for (std::size_t i = left; i < marks.size(); ++i) {
    SWARM_RETURN_IF_ERROR(files_.Remove(PathOf(SnapshotFileName(marks[i]))));
  }
  return marks[left - 1].index;
}

}  // namespace swarm::wal
