#include "file_index.h"

#include <linux/fs.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <bit>
#include <ctime>
#include <fstream>
#include <optional>
#include <tuple>
#include <utility>

#include "base/crc32c.h"
#include "base/strings.h"
#include "operations.h"
#include "tree_copy.h"
#include "tree_writer.h"
#include "volumes/file_list.h"
#include "volumes/helper_protocol.h"

namespace swarm::volumes::program {
namespace {

// Reflinks need positions that are multiples of the disk's block size.
constexpr off_t kCloneAlignment = 65'536;
constexpr off_t kStagedPiece = off_t{128} * 1024;
constexpr std::size_t kMaxExtentsBytes = 65'536;

std::int64_t ChangeTimeOf(const struct stat& info) {
  return (info.st_ctim.tv_sec * 1'000'000'000) + info.st_ctim.tv_nsec;
}

std::string ReadWorkFile(const std::string& path) {
  const base::Fd file(open(path.c_str(), O_RDONLY));
  if (!file) Fail(errno, "read " + path);
  return base::ReadAll(file.get());
}

// What a pass leaves in the file "summary" for its parent process.
struct PassResult {
  auto Fields(this auto& m) { return std::tie(m.began, m.summary); }
  std::int64_t began = 0;
  helper::Summary summary;
};

PassResult ReadPassResult(const std::string& work) {
  const auto result = Decoded<PassResult>(ReadWorkFile(work + "/summary"));
  if (!result) Fail(EIO, "read " + work + "/summary");
  return *result;
}

// Returns nothing if the entry is gone, or is no regular file. The type is checked through O_PATH
// first, because opening a device that a task has just put there could have effects.
base::Fd OpenRegularFile(int folder, const std::string& name) {
  const base::Fd found(openat(folder, name.c_str(), O_PATH | O_NOFOLLOW));
  struct stat info{};
  if (!found && !HasVanished(errno)) Fail(errno, "read " + name);
  if (!found || fstat(found.get(), &info) != 0 || !S_ISREG(info.st_mode)) return {};
  base::Fd file(open(("/proc/self/fd/" + std::to_string(found.get())).c_str(), O_RDONLY));
  if (!file) Fail(errno, "read " + name);
  return file;
}

// Flushes the file, because a write through mmap to a dirty page does not update the ctime.
void FlushDirtyPages(int file, const std::string& name) {
  if (sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WRITE_AND_WAIT) != 0) Fail(errno, "sync " + name);
}

// Bytes beyond the end of the file are read as zeros.
void ReadExactly(int file, off_t at, off_t size, std::string* out, const std::string& name) {
  out->assign(static_cast<std::size_t>(size), '\0');
  for (off_t done = 0; done < size;) {
    const ssize_t got =
        pread(file, out->data() + done, static_cast<std::size_t>(size - done), at + done);
    if (got < 0) Fail(errno, "read " + name);
    if (got == 0) break;
    done += got;
  }
}

std::string ExtentsOf(int file, off_t size) {
  std::string out;
  for (off_t at = NextData(file, 0, size); at < size;) {
    const off_t hole = out.size() < kMaxExtentsBytes ? lseek(file, at, SEEK_HOLE) : size;
    const off_t end = hole > at ? std::min(hole, size) : size;
    Encode(at, &out);
    Encode(end - at, &out);
    at = NextData(file, end, size);
  }
  // The closing entry distinguishes a file that is one big hole from a file without holes.
  Encode(size, &out);
  Encode(0, &out);
  return out;
}

// Returns the space to allot to a file's copy in the staging file. A large file can grow a little
// without a new copy.
off_t CapacityFor(off_t size) {
  return size < kCloneAlignment ? size : static_cast<off_t>(std::bit_ceil<std::uint64_t>(size));
}

}  // namespace

class IndexPass {
 public:
  IndexPass(const FileIndex& index, bool is_last)
      : index_(index), is_last_(is_last), list_(index.work_ + "/list", std::ios::binary) {
    // Subtract one second, because a write during this pass may get an earlier ctime: some file
    // systems keep whole seconds, and the kernel takes the time before it writes.
    began_ = std::time(nullptr) - 1;
    settled_until_ = is_last ? index.settled_until_ : began_;
    if (index.staging_) staging_end_ = lseek(index.staging_.get(), 0, SEEK_END);
  }

  void Run() {
    const base::Fd root(open(index_.source_.c_str(), O_RDONLY | O_DIRECTORY));
    if (!root || fstat(root.get(), &root_) != 0) Fail(errno, "read " + index_.source_);
    if (stat((index_.work_ + "/..").c_str(), &work_parent_) != 0)
      Fail(errno, "read " + index_.work_);
    AddFolder(root.get(), ".", 1, 0);
    Append({});
    struct stat staging{};
    if (index_.staging_) fstat(index_.staging_.get(), &staging);
    std::ofstream summary(index_.work_ + "/summary");
    summary << Encoded(PassResult{
        began_,
        {checksum_, file_bytes_, disk_bytes_, staging.st_blocks * S_BLKSIZE, longest_path_}});
    if (!list_.flush() || !summary.flush()) Fail(errno, "write to " + index_.work_);
  }

 private:
  void AddFolder(int folder, const std::string& name, int depth, std::size_t path_bytes) {
    struct stat info{};
    if (depth > kDeepestFolder) Fail(ENAMETOOLONG, "list the folder " + name);
    if (fstat(folder, &info) != 0) Fail(errno, "read " + name);
    // Skip the work folder, which may lie inside a source that is a host folder.
    if (info.st_dev == work_parent_.st_dev && info.st_ino == work_parent_.st_ino) return;
    const bool ctime_is_reliable = TimesShowAllWrites(folder);
    Add(*Describe(folder, ".", info, ctime_is_reliable), name, depth, info);
    for (const std::string& child : NamesIn(folder)) {
      longest_path_ = std::max(longest_path_, path_bytes + child.size());
      if (fstatat(folder, child.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) {
        if (!HasVanished(errno)) Fail(errno, "read " + child);
      } else if (S_ISDIR(info.st_mode)) {
        const base::Fd inner(openat(folder, child.c_str(), kOpenSubfolder));
        if (!inner && !HasVanished(errno)) Fail(errno, "read " + child);
        if (inner) AddFolder(inner.get(), child, depth + 1, path_bytes + child.size() + 1);
      } else if (auto file = Describe(folder, child, info, ctime_is_reliable)) {
        Add(*std::move(file), child, depth + 1, info);
      }
    }
  }

  // Returns nothing for a socket, and for an entry that has just vanished.
  std::optional<ListedFile> Describe(int folder, const std::string& name, const struct stat& info,
                                     bool ctime_is_reliable) {
    if (S_ISSOCK(info.st_mode)) return std::nullopt;
    const std::uint64_t disk = info.st_dev == root_.st_dev ? 0 : info.st_dev;
    const auto inode = static_cast<std::int64_t>(info.st_ino ^ (disk << 40));
    ListedFile before;
    if (const auto known = index_.positions_.find(inode); known != index_.positions_.end()) {
      std::string_view rest = std::string_view(index_.list_).substr(known->second);
      Decode(&rest, &before);
      if (before.changed_at == ChangeTimeOf(info) && (before.flags & kUnsettledFile) == 0)
        return before;
    }
    if (const auto link = links_.find(inode); link != links_.end()) return link->second;
    ListedFile file{.mode = info.st_mode,
                    .user = info.st_uid,
                    .group = info.st_gid,
                    .seconds = info.st_mtim.tv_sec,
                    .nanos = info.st_mtim.tv_nsec,
                    .link_target = S_ISLNK(info.st_mode) ? LinkTarget(folder, name) : "",
                    .attributes = ExtendedAttributes(folder, name),
                    .links = S_ISDIR(info.st_mode) ? 1 : static_cast<std::int64_t>(info.st_nlink),
                    .inode = inode,
                    .changed_at = ChangeTimeOf(info)};
    if (S_ISLNK(info.st_mode) && file.link_target.empty()) return std::nullopt;
    if (!ctime_is_reliable || info.st_ctime >= settled_until_)
      file.flags = kUnsettledFile | kChangedFile;
    if (info.st_ctime >= index_.since_ || !index_.list_.empty()) file.flags |= kChangedFile;
    if (S_ISREG(info.st_mode) && !AddContent(folder, name, info, before, &file))
      return std::nullopt;
    if (file.links > 1) links_[inode] = file;
    return file;
  }

  bool AddContent(int folder, const std::string& name, const struct stat& info,
                  const ListedFile& before, ListedFile* file) {
    file->size = info.st_size;
    const bool has_holes = info.st_blocks * S_BLKSIZE < info.st_size;
    const bool stages = index_.staging_ && (file->flags & kChangedFile) != 0 && file->size > 0;
    if (!has_holes && !stages) return true;
    const base::Fd source = OpenRegularFile(folder, name);
    if (!source) return false;
    if (stages && !is_last_) FlushDirtyPages(source.get(), name);
    // The result is not needed. The seek only serves to wait for a write that is under way.
    (void)NextData(source.get(), 0, 0);
    if (stages) file->size = lseek(source.get(), 0, SEEK_END);
    if (has_holes) file->extents = ExtentsOf(source.get(), file->size);
    if (stages) Stage(source.get(), name, before, file);
    return true;
  }

  void Stage(int source, const std::string& name, const ListedFile& before, ListedFile* file) {
    const int staging = index_.staging_.get();
    const off_t size = file->size;
    const off_t old_room = (before.flags & kStagedFile) != 0 ? CapacityFor(before.size) : 0;
    const bool is_new = CapacityFor(size) != old_room;
    if (is_new && old_room > 0)
      (void)fallocate(staging, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, before.staged_at,
                      old_room);
    if (is_new && size >= kCloneAlignment) staging_end_ += -staging_end_ & (kCloneAlignment - 1);
    const off_t base =
        is_new ? std::exchange(staging_end_, staging_end_ + CapacityFor(size)) : before.staged_at;
    if (is_new && ftruncate(staging, staging_end_) != 0) Fail(errno, "write the copy of " + name);
    file->staged_at = base;
    file->flags |= kStagedFile;
    const file_clone_range whole_blocks{source, 0,
                                        static_cast<std::uint64_t>(size - (size % kCloneAlignment)),
                                        static_cast<std::uint64_t>(base)};
    const bool is_cloned =
        whole_blocks.src_length > 0 && ioctl(staging, FICLONERANGE, &whole_blocks) == 0;
    for (off_t at = is_cloned ? static_cast<off_t>(whole_blocks.src_length) : 0; at < size;) {
      // Skip a range that is a hole in both the source and its staged copy.
      if (const off_t data = NextData(source, at, size); data > at)
        at = std::min(data, NextData(staging, base + at, base + size) - base);
      const off_t length = std::min(kStagedPiece, size - at);
      if (length <= 0) break;
      ReadExactly(source, at, length, &wanted_, name);
      if (!is_new) ReadExactly(staging, base + at, length, &found_, name);
      if (is_new || wanted_ != found_) {
        if (is_new) RequireRoom(staging, wanted_.size());
        if (lseek(staging, base + at, SEEK_SET) < 0 || !base::WriteAll(staging, wanted_))
          Fail(errno, "write the copy of " + name);
      }
      at += length;
    }
  }

  void Add(ListedFile file, const std::string& name, int depth, const struct stat& info) {
    file.name = name;
    file.depth = depth;
    file_bytes_ += file.size;
    disk_bytes_ += info.st_blocks * S_BLKSIZE;
    Append(file);
    // Backups store the checksum, so its inputs must never change.
    buffer_ = name + '/' + file.link_target;
    for (const std::int64_t number : {file.depth, file.mode, file.user, file.group, file.size})
      Encode(number, &buffer_);
    checksum_ = base::Crc32c(buffer_, checksum_);
  }

  void Append(const ListedFile& file) {
    buffer_.clear();
    Encode(file, &buffer_);
    list_ << buffer_;
  }

  const FileIndex& index_;
  const bool is_last_;
  std::ofstream list_;
  std::int64_t began_ = 0;
  std::int64_t settled_until_ = 0;
  off_t staging_end_ = 0;
  struct stat root_{};
  struct stat work_parent_{};
  std::unordered_map<std::int64_t, ListedFile> links_;  // files with several names, by inode
  std::uint32_t checksum_ = 0;
  std::int64_t file_bytes_ = 0;
  std::int64_t disk_bytes_ = 0;
  std::size_t longest_path_ = 0;
  std::string buffer_;
  std::string wanted_;
  std::string found_;
};

FileIndex::FileIndex(std::string source, std::string work, std::int64_t since, bool stages)
    : source_(std::move(source)), work_(std::move(work)), since_(since) {
  if (mkdir(work_.c_str(), 0700) != 0) Fail(errno, "create " + work_);
  if (!stages) return;
  // The volume's own disk may be read-only, or lack support for O_TMPFILE.
  for (const std::string& folder : {source_, work_}) {
    if (!staging_) staging_.Reset(open(folder.c_str(), O_TMPFILE | O_EXCL | O_RDWR, 0600));
  }
  const std::string own =
      "/proc/" + std::to_string(getpid()) + "/fd/" + std::to_string(staging_.get());
  if (!staging_ || symlink(own.c_str(), (work_ + "/staging").c_str()) != 0)
    Fail(errno, "write to " + work_);
}

void FileIndex::RunPass(bool is_last) const { IndexPass(*this, is_last).Run(); }

void FileIndex::LoadPass() {
  settled_until_ = ReadPassResult(work_).began;
  if (!staging_) return;
  list_ = ReadWorkFile(work_ + "/list");
  positions_.clear();
  std::string_view rest = list_;
  ListedFile file;
  for (std::size_t at = 0; Decode(&rest, &file) && file.depth > 0; at = list_.size() - rest.size())
    positions_[file.inode] = at;
}

helper::Summary FileIndex::Summary() const { return ReadPassResult(work_).summary; }

namespace {

// Opens the regular file at `path` below `source`. Follows no symbolic link, because a task could
// replace a folder by a link that leads outside.
base::Fd OpenBelow(const std::string& source, const std::string& path) {
  base::Fd folder(open(source.c_str(), O_RDONLY | O_DIRECTORY));
  const std::vector<std::string> names = base::Split(path, '/');
  if (std::ranges::count(names, "..") > 0) Exit(Code::kInvalidArgument, "a path leads outside");
  for (std::size_t i = 0; folder && i + 1 < names.size(); ++i)
    folder = base::Fd(openat(folder.get(), names[i].c_str(), kOpenSubfolder));
  if (!folder && !HasVanished(errno)) Fail(errno, "read " + path);
  return folder ? OpenRegularFile(folder.get(), names.back()) : base::Fd();
}

// Reads a range of the file, and returns whether the file is unchanged since it was listed. The
// ctime is checked after the read, because a write updates the ctime before it changes the data.
bool ReadUnchanged(const std::string& source, const ListedFile& file, off_t at, off_t size,
                   std::string* out) {
  const base::Fd live = OpenBelow(source, file.name);
  if (!live) return false;
  if (at == 0) FlushDirtyPages(live.get(), file.name);
  ReadExactly(live.get(), at, size, out, file.name);
  struct stat info{};
  return fstat(live.get(), &info) == 0 && ChangeTimeOf(info) == file.changed_at &&
         info.st_size == file.size &&
         static_cast<std::uint32_t>(info.st_ino) == static_cast<std::uint32_t>(file.inode);
}

}  // namespace

void ReadIndexed(const std::string& source, const std::string& work) {
  const std::string requests = base::ReadAll(0);
  if (requests.empty() && !base::WriteAll(1, ReadWorkFile(work + "/list"))) Exit(Code::kCancelled);
  const base::Fd staging(open((work + "/staging").c_str(), O_RDONLY));
  std::string data;
  for (std::string_view rest = requests; !rest.empty();) {
    ListedFile file;
    std::int64_t block = 0;
    if (!Decode(&rest, &file) || !Decode(&rest, &block) || block < 0 || file.size <= 0 ||
        block > (file.size - 1) / kBlockBytes)
      Exit(Code::kInvalidArgument, "a request for a block cannot be read");
    const off_t at = block * kBlockBytes;
    const off_t size = std::min(kBlockBytes, file.size - at);
    char answer = kBlockFollows;
    if ((file.flags & kStagedFile) != 0) {
      ReadExactly(staging.get(), file.staged_at + at, size, &data, file.name);
    } else if (!ReadUnchanged(source, file, at, size, &data)) {
      answer = kBlockIsGone;
    }
    if (answer == kBlockFollows && data.find_first_not_of('\0') == std::string::npos)
      answer = kBlockIsZeros;
    if (!base::WriteAll(1, answer + (answer == kBlockFollows ? data : ""))) Exit(Code::kCancelled);
  }
}

}  // namespace swarm::volumes::program
