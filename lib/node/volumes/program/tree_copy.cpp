#include "tree_copy.h"

#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/statfs.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "operations.h"
#include "tree_writer.h"

namespace swarm::volumes::program {
namespace {

constexpr off_t kCopyBytes = off_t{128} * 1024;
// Files are compared, and their changes written and sent, in pieces of this size.
constexpr std::size_t kComparedBytes = std::size_t{16} * 1024;

template <class Clock>
std::int64_t MillisecondsOf() {
  return std::chrono::floor<std::chrono::milliseconds>(Clock::now().time_since_epoch()).count();
}

struct PassRecord {
  std::int64_t began = 0;
  std::int64_t clock_offset = 0;  // changes when the system clock is set
  // Hashes of the folders' paths and inodes. They reveal a renamed folder, whose files keep their
  // ctime.
  std::vector<std::size_t> folders;
};

class TreeCopy {
 public:
  TreeCopy(const std::string& work, const std::string& target, Pass pass, std::string only = "")
      : work_(work), pass_(pass), only_(std::move(only)), writer_(target, pass == Pass::kPrinted) {
    now_.began = MillisecondsOf<std::chrono::system_clock>();
    now_.clock_offset = now_.began - MillisecondsOf<std::chrono::steady_clock>();
    std::ifstream record(work + "/pass");
    record >> last_.began >> last_.clock_offset;
    last_.folders.assign(std::istream_iterator<std::size_t>(record), {});
    if (std::abs(now_.clock_offset - last_.clock_offset) > 500) last_ = {};
    if (stat((work + "/..").c_str(), &work_parent_) != 0) Fail(errno, "read " + work);
  }

  void Run(const std::string& source) {
    const base::Fd root(open(source.c_str(), O_RDONLY | O_DIRECTORY));
    if (!root) Fail(errno, "read " + source);
    CopyFolder(root.get(), 0, 0);
    if (pass_ != Pass::kLive) return;
    std::ranges::sort(now_.folders);
    std::ofstream record(work_ + "/pass");
    record << now_.began << ' ' << now_.clock_offset;
    for (const std::size_t folder : now_.folders) record << ' ' << folder;
    if (!record.flush()) Fail(errno, "write to " + work_);
  }

 private:
  // Returns whether the entry may have changed since the last pass began. Allows one second of
  // slack: some file systems keep whole seconds, and the kernel takes the time before it writes.
  bool IsRecent(const struct stat& info) const { return info.st_ctime >= (last_.began / 1000) - 1; }

  void CopyFolder(int source, std::size_t parent_hash, int depth, const std::string& name = "") {
    struct stat info{};
    if (depth > kDeepestFolder) Fail(ENAMETOOLONG, "copy the folder " + name);
    if (fstat(source, &info) != 0) Fail(errno, "read " + name);
    // Skip the copy itself, which may lie inside a source that is a host folder.
    if (info.st_dev == work_parent_.st_dev && info.st_ino == work_parent_.st_ino) return;
    const std::size_t hash = std::hash<std::string>()(std::to_string(parent_hash) + "/" + name +
                                                      "/" + std::to_string(info.st_ino));
    now_.folders.push_back(hash);
    const bool ctime_is_reliable = TimesShowAllWrites(source);
    const bool known = ctime_is_reliable && std::ranges::binary_search(last_.folders, hash);
    const std::vector<std::string> names =
        depth == 0 && !only_.empty() ? std::vector{only_} : NamesIn(source);
    const bool same_names = known && !IsRecent(info);
    const std::vector<std::string> copied =
        same_names ? std::vector<std::string>() : NamesIn(writer_.folder());
    for (const std::string& child : copied) {
      if (!std::ranges::binary_search(names, child)) writer_.Apply({TreeStep::kRemove}, child);
    }
    bool changed = !same_names;
    for (const std::string& child : names) {
      struct stat entry{};
      if (fstatat(source, child.c_str(), &entry, AT_SYMLINK_NOFOLLOW) != 0) {
        SkipVanished(child);
      } else if (S_ISDIR(entry.st_mode)) {
        CopySubfolder(source, child, hash, depth + 1);
      } else if (!known || IsRecent(entry) ||
                 !(same_names || std::ranges::binary_search(copied, child))) {
        CopyEntry(source, child, entry, ctime_is_reliable);
        changed = true;
      }
    }
    if (changed) CopyAttributes(source, ".", info);
  }

  void CopySubfolder(int parent, const std::string& name, std::size_t parent_hash, int depth) {
    const base::Fd source(openat(parent, name.c_str(), kOpenSubfolder));
    if (!source) return SkipVanished(name);
    EnsureEntry(name, S_IFDIR);
    writer_.Apply({TreeStep::kEnter}, name);
    CopyFolder(source.get(), parent_hash, depth, name);
    writer_.Apply({TreeStep::kLeave});
  }

  void SkipVanished(const std::string& name) {
    if (!HasVanished(errno)) Fail(errno, "read " + name);
    writer_.Apply({TreeStep::kRemove}, name);
  }

  // Ensures that the copy has an entry of this type with no other hard links. Returns whether the
  // entry is new.
  bool EnsureEntry(const std::string& name, mode_t type, const std::string& link_target = "") {
    struct stat old{};
    if (fstatat(writer_.folder(), name.c_str(), &old, AT_SYMLINK_NOFOLLOW) == 0) {
      if ((old.st_mode & S_IFMT) == type &&
          (type == S_IFDIR || (type != S_IFLNK && old.st_nlink == 1)))
        return false;
      writer_.Apply({TreeStep::kRemove}, name);
    }
    writer_.Apply({.kind = TreeStep::kCreate, .mode = type}, name, link_target);
    return true;
  }

  void CopyEntry(int folder, const std::string& name, const struct stat& info,
                 bool ctime_is_reliable) {
    const std::string target = S_ISLNK(info.st_mode) ? LinkTarget(folder, name) : "";
    if (S_ISSOCK(info.st_mode) || (S_ISLNK(info.st_mode) && target.empty()))
      return writer_.Apply({TreeStep::kRemove}, name);
    if (info.st_nlink > 1 && LinkToCopy(name, LinkPath(info, !ctime_is_reliable || IsRecent(info))))
      return;
    const bool is_new = EnsureEntry(name, info.st_mode & S_IFMT, target);
    if (S_ISREG(info.st_mode)) {
      // Check the type through O_PATH first, because opening a device that a task has just put
      // there could have effects.
      const base::Fd found(openat(folder, name.c_str(), O_PATH | O_NOFOLLOW));
      struct stat opened{};
      if (!found || fstat(found.get(), &opened) != 0) return SkipVanished(name);
      if (!S_ISREG(opened.st_mode)) return;
      const base::Fd source(
          open(("/proc/self/fd/" + std::to_string(found.get())).c_str(), O_RDONLY));
      if (!source) Fail(errno, "read " + name);
      CopyContent(source.get(), name, is_new);
    }
    CopyAttributes(folder, name, info);
    if (info.st_nlink < 2) return;
    for (const std::string& path : {LinkPath(info, true), LinkPath(info, false)}) {
      unlink(path.c_str());
      // If the copy is not on the disk of `work_`, each hard link becomes a separate file.
      if (linkat(writer_.folder(), name.c_str(), AT_FDCWD, path.c_str(), 0) != 0 && errno != EXDEV)
        Fail(errno, "link the copy of " + name);
    }
  }

  // Returns the path of an extra hard link to the copy of a file with several links. These extra
  // links replace a table in memory.
  std::string LinkPath(const struct stat& info, bool of_this_pass) const {
    return work_ + "/" + std::to_string(info.st_dev) + "-" + std::to_string(info.st_ino) + "-" +
           std::to_string(info.st_ctime) + (of_this_pass ? "-" + std::to_string(getpid()) : "");
  }

  bool LinkToCopy(const std::string& name, const std::string& path) {
    if (faccessat(AT_FDCWD, path.c_str(), F_OK, AT_SYMLINK_NOFOLLOW) != 0) return false;
    if (writer_.prints()) Exit(Code::kFailedPrecondition, "a file with several names has changed");
    writer_.Apply({TreeStep::kRemove}, name);
    return linkat(AT_FDCWD, path.c_str(), writer_.folder(), name.c_str(), 0) == 0;
  }

  void CopyContent(int source, const std::string& name, bool is_new) {
    // Flush first, because a write through mmap to a dirty page does not update the ctime.
    if (pass_ == Pass::kLive && sync_file_range(source, 0, 0, SYNC_FILE_RANGE_WRITE_AND_WAIT) != 0)
      Fail(errno, "sync " + name);
    // The result is not needed. The seek only serves to wait for a write that is under way.
    (void)NextData(source, 0, 0);
    const off_t size = lseek(source, 0, SEEK_END);
    writer_.Apply({TreeStep::kResize, size}, name);
    if (!writer_.prints() && ioctl(writer_.file(), FICLONE, source) == 0) return;
    const auto read_at = [&](int file, off_t at, std::string& buffer) {
      const ssize_t got =
          pread(file, buffer.data(), static_cast<std::size_t>(std::min(kCopyBytes, size - at)), at);
      if (got < 0) Fail(errno, "read " + name);
      return std::string_view(buffer.data(), static_cast<std::size_t>(got));
    };
    for (off_t at = 0; at < size;) {
      const off_t data = NextData(source, at, size);
      if (data > at) at = std::min(data, NextData(writer_.file(), at, size));
      const std::string_view wanted = at < size ? read_at(source, at, source_block_) : "";
      if (wanted.empty()) break;
      const std::string_view found = is_new ? "" : read_at(writer_.file(), at, copy_block_);
      const std::size_t step = found.size() < wanted.size() ? wanted.size() : kComparedBytes;
      for (std::size_t i = 0; i < wanted.size(); i += step) {
        if (wanted.substr(i, step) != found.substr(i, step))
          writer_.Apply({TreeStep::kWrite, at + static_cast<off_t>(i)}, name,
                        wanted.substr(i, step));
      }
      at += static_cast<off_t>(wanted.size());
    }
  }

  void CopyAttributes(int folder, const std::string& name, const struct stat& info) {
    writer_.Apply({TreeStep::kSetAttributes, 0, info.st_mode, info.st_uid, info.st_gid,
                   info.st_mtim.tv_sec, info.st_mtim.tv_nsec},
                  name, ExtendedAttributes(folder, name));
  }

  const std::string work_;
  const Pass pass_;
  const std::string only_;
  TreeWriter writer_;
  PassRecord last_;
  PassRecord now_;
  struct stat work_parent_{};
  std::string source_block_ = std::string(kCopyBytes, '\0');
  std::string copy_block_ = source_block_;
};

}  // namespace

bool TimesShowAllWrites(int folder) {
  struct statfs disk{};
  return fstatfs(folder, &disk) == 0 &&
         (disk.f_type == EXT4_SUPER_MAGIC || disk.f_type == XFS_SUPER_MAGIC ||
          disk.f_type == BTRFS_SUPER_MAGIC || disk.f_type == F2FS_SUPER_MAGIC);
}

bool HasVanished(int error) {
  return error == ENOENT || error == ENOTDIR || error == ELOOP || error == ENXIO;
}

off_t NextData(int file, off_t from, off_t end) {
  const off_t found = lseek(file, from, SEEK_DATA);
  if (found >= 0) return found;
  return errno == ENXIO ? end : from;
}

void CopyTree(const std::string& source, const std::string& work, Pass pass) {
  std::error_code error;
  std::filesystem::create_directories(work + "/data", error);
  if (error) Fail(error.value(), "create " + work);
  TreeCopy(work, work + "/data", pass).Run(source);
}

void CopyTreeOver(const std::string& source, const std::string& target, const std::string& work,
                  const std::string& only) {
  std::error_code error;
  for (const std::string& folder : {work, target}) {
    if (!error) std::filesystem::create_directories(folder, error);
  }
  if (error) Fail(error.value(), "create " + work);
  TreeCopy(work, target, Pass::kLast, only).Run(source);
}

}  // namespace swarm::volumes::program
