#include "layer_writer.h"

#include <fcntl.h>
#include <linux/limits.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <limits>
#include <system_error>

namespace swarm::images::helper {
namespace {

constexpr std::string_view kWhiteoutPrefix = ".wh.";
constexpr std::string_view kOpaqueMarker = ".wh..wh..opq";
// Paths stay well below PATH_MAX, because the image store prepends its own folder when it removes a
// layer.
constexpr std::size_t kLongestPath = 3072;
constexpr std::ptrdiff_t kDeepestPath = 256;
constexpr std::size_t kMostEntries = 5'000'000;
constexpr std::size_t kMaxDeferredBytes = 256 << 20;
constexpr std::size_t kBytesOfEntry = 4096;

void CheckLength(const std::string& path) {
  if (path.size() > kLongestPath || std::count(path.begin(), path.end(), '/') > kDeepestPath) {
    Fail(kHelperBadArchive, "the path " + path.substr(0, 200) + "... is too long");
  }
}

// Returns the file type at the path, or 0 if nothing is there.
mode_t TypeAt(const std::string& path) {
  struct stat status{};
  return lstat(path.c_str(), &status) == 0 ? status.st_mode & S_IFMT : 0;
}

void MakeOpaque(const std::string& folder) {
  Check(lsetxattr(folder.c_str(), kOpaqueAttribute, "y", 1, 0), "hide what lower layers have in",
        folder);
}

void SetAttribute(const std::string& path, const std::string& name, const void* value,
                  std::size_t size) {
  // With these attributes, an archive could control overlayfs or set SELinux labels.
  if (name.starts_with("trusted.") || name.starts_with("user.overlay.") ||
      name == "security.selinux")
    return;
  if (lsetxattr(path.c_str(), name.c_str(), value, size, 0) == 0) return;
  // Tolerate unsupported attributes, which archives from other systems have. Only capabilities are
  // required, because programs depend on them.
  if (name != "security.capability" && (errno == ENOTSUP || errno == EPERM)) return;
  Check(-1, "set the attribute " + name.substr(0, 100) + " of", path);
}

void SetTime(const std::string& path, timespec time) {
  const timespec both[] = {time, time};
  Check(utimensat(AT_FDCWD, path.c_str(), both, AT_SYMLINK_NOFOLLOW), "set the time of", path);
}

// The order matters, because a change of owner clears the set-id bits and the capabilities.
void SetOwnerModeAndAttributes(archive_entry* entry, const std::string& path) {
  const la_int64_t user = archive_entry_uid(entry);
  const la_int64_t group = archive_entry_gid(entry);
  if (std::min(user, group) < 0 || std::max(user, group) >= std::numeric_limits<uid_t>::max()) {
    Fail(kHelperBadArchive, "the owner of " + path.substr(0, 200) + " is out of range");
  }
  Check(lchown(path.c_str(), static_cast<uid_t>(user), static_cast<gid_t>(group)),
        "set the owner of", path);
  if (archive_entry_filetype(entry) != AE_IFLNK) {
    Check(chmod(path.c_str(), archive_entry_perm(entry) & 07777), "set the mode of", path);
  }
  const char* name = nullptr;
  const void* value = nullptr;
  std::size_t size = 0;
  archive_entry_xattr_reset(entry);
  while (archive_entry_xattr_next(entry, &name, &value, &size) == 0) {
    SetAttribute(path, name, value, size);
  }
}

void CopyAttributes(int from, const std::string& path) {
  std::string names(XATTR_LIST_MAX, '\0');
  std::string value(XATTR_SIZE_MAX, '\0');
  const ssize_t end = flistxattr(from, names.data(), names.size());
  for (const char* name = names.data(); name - names.data() < end; name += std::strlen(name) + 1) {
    const ssize_t size = fgetxattr(from, name, value.data(), value.size());
    if (size >= 0) SetAttribute(path, name, value.data(), static_cast<std::size_t>(size));
  }
}

// Resolves the symbolic links among the path's parents that exist in this layer.
std::string WithRealParent(const std::string& path) {
  std::error_code error;
  const auto parent = std::filesystem::weakly_canonical(ParentOf(path) + "/", error);
  return error ? path : CleanPath((parent / BaseOf(path)).c_str());
}

// Returns whether this layer has replaced the folder, or one of its parents, by a non-folder.
bool IsReplaced(std::string folder) {
  while (!folder.empty() && TypeAt(folder) == 0) folder = ParentOf(folder);
  return TypeAt(folder + "/") != S_IFDIR;
}

}  // namespace

std::uint64_t LayerWriter::WriteAll(TarReader& tar) {
  std::size_t entries = 0;
  while (archive_entry* entry = tar.NextEntry()) {
    if (++entries > kMostEntries || deferred_bytes_ > kMaxDeferredBytes) {
      Fail(kHelperBadArchive, "it has too many entries");
    }
    disk_.Count(kBytesOfEntry);
    Add(tar, entry);
  }
  for (const std::string& path : implicit_folders_) CopyLowerFolder(path);
  ApplyWhiteouts();
  for (const auto& [path, time] : folder_times_) {
    if (TypeAt(path) == S_IFDIR) SetTime(path, time);
  }
  return bytes_;
}

void LayerWriter::Add(TarReader& tar, archive_entry* entry) {
  const std::string named = CleanPath(archive_entry_pathname(entry));
  // A container's root gets its owner and mode from the executor.
  if (named.empty()) return;
  CheckLength(named);
  const std::string name = BaseOf(named);
  // kaniko lists whiteouts for a folder's old content after the link that replaces the folder. The
  // link already hides that content.
  if (name.starts_with(kWhiteoutPrefix) && IsReplaced(ParentOf(named))) return;
  const std::string folder = MakeFolders(ParentOf(named));
  const std::string path = folder + "/" + name;
  CheckLength(path);
  if (name.starts_with(kWhiteoutPrefix)) return AddWhiteout(folder, name);

  const char* linked = archive_entry_hardlink(entry);
  const std::string target = linked ? WithRealParent(CleanPath(linked)) : "";
  if (target == path) return;
  const mode_t type = linked ? 0 : archive_entry_filetype(entry);
  const mode_t present = TypeAt(path);
  if (present == S_IFDIR) implicit_folders_.erase(path);
  // Never open an existing entry for writing: it could be a device, or belong to a lower layer.
  if (present != 0 && !(present == S_IFDIR && type == S_IFDIR)) {
    last_folder_.reset();
    // '0' follows '/' in ASCII, so this range holds exactly the paths inside the folder.
    implicit_folders_.erase(implicit_folders_.lower_bound(path + "/"),
                            implicit_folders_.lower_bound(path + "0"));
    std::error_code error;
    std::filesystem::remove_all(path, error);
    errno = error.value();
    Check(error ? -1 : 0, "replace", path);
  }
  if (linked) return AddHardLink(target, path);

  switch (type) {
    case S_IFDIR:
      if (present == S_IFDIR) break;
      Check(mkdir(path.c_str(), 0700), "create", path);
      if (present != 0) MakeOpaque(path);
      break;
    case S_IFREG:
      AddFile(tar, entry, path);
      break;
    case S_IFLNK: {
      const char* text = archive_entry_symlink(entry);
      Check(symlink(text ? text : "", path.c_str()), "create", path);
      break;
    }
    case S_IFCHR:
    case S_IFBLK:
    case S_IFIFO:
      Check(mknod(path.c_str(), type, archive_entry_rdev(entry)), "create", path);
      break;
    default:
      Fail(kHelperBadArchive, path.substr(0, 200) + " is of an unknown type");
  }
  SetOwnerModeAndAttributes(entry, path);
  const timespec time{archive_entry_mtime(entry),
                      std::clamp(archive_entry_mtime_nsec(entry), 0L, 999'999'999L)};
  if (type != S_IFDIR) return SetTime(path, time);
  folder_times_[path] = time;
  deferred_bytes_ += path.size() + 100;
}

void LayerWriter::AddWhiteout(const std::string& folder, const std::string& name) {
  if (name == kOpaqueMarker) {
    if (!folder.empty()) return MakeOpaque(folder);
    // overlayfs ignores the opaque attribute on a layer's root, so hide each lower entry instead.
    for (const std::string& lower : stack_.NamesInRoot()) whiteouts_.insert("/" + lower);
    return;
  }
  const std::string hidden = name.substr(kWhiteoutPrefix.size());
  if (hidden.empty() || hidden == "." || hidden == "..") {
    Fail(kHelperBadArchive,
         "the whiteout " + folder.substr(0, 200) + "/" + name + " names no file");
  }
  whiteouts_.insert(folder + "/" + hidden);
  deferred_bytes_ += folder.size() + hidden.size() + 100;
}

void LayerWriter::AddFile(TarReader& tar, archive_entry* entry, const std::string& path) {
  const base::Fd file(
      Check(open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600), "create", path));
  std::string_view block;
  std::int64_t offset = 0;
  std::int64_t end = 0;
  while (tar.NextBlock(block, offset)) {
    if (offset != end && lseek(file.get(), offset, SEEK_SET) < 0) Check(-1, "write", path);
    disk_.Write(file.get(), block, path);
    end = offset + static_cast<std::int64_t>(block.size());
    bytes_ += block.size();
  }
  const std::int64_t size = archive_entry_size(entry);
  if (end < size) Check(ftruncate(file.get(), size), "write", path);
}

// A hard link shares its owner and mode with the target, which may lie in a lower layer. So the
// entry's own owner and mode are not applied.
void LayerWriter::AddHardLink(const std::string& target, const std::string& path) {
  const auto found = target.empty() ? std::nullopt : stack_.Find(target);
  if (!found || S_ISDIR(found->status.st_mode)) {
    Fail(kHelperBadArchive, "the hard link " + path.substr(0, 200) + " leads to " +
                                target.substr(0, 200) + ", which is not a file in the image");
  }
  Check(linkat(found->parent.get(), found->name.c_str(), AT_FDCWD, path.c_str(), 0), "link", path);
}

std::string LayerWriter::MakeFolders(const std::string& path) {
  if (last_folder_ && last_folder_->first == path) return last_folder_->second;
  std::string real;
  for (const std::string& name : ComponentsOf(path)) {
    real.append("/").append(name);
    CheckLength(real);
    const mode_t type = TypeAt(real);
    if (type == 0) MakeImplicitFolder(real);
    if (type != S_IFLNK) continue;
    char resolved[PATH_MAX];
    Check(realpath(real.c_str(), resolved) ? 0 : -1, "follow the symbolic link", real);
    real = CleanPath(resolved);
  }
  last_folder_.emplace(path, real);
  return real;
}

void LayerWriter::MakeImplicitFolder(const std::string& path) {
  disk_.Count(kBytesOfEntry);
  Check(mkdir(path.c_str(), 0700), "create", path);
  implicit_folders_.insert(path);
  deferred_bytes_ += 2 * (path.size() + 100);
}

// overlayfs shows the owner and the mode of the topmost folder, so copy them from the lower folder.
void LayerWriter::CopyLowerFolder(const std::string& path) {
  auto lower = stack_.Find(path, true);
  if (lower && !S_ISDIR(lower->status.st_mode)) lower.reset();
  Check(lchown(path.c_str(), lower ? lower->status.st_uid : 0, lower ? lower->status.st_gid : 0),
        "set the owner of", path);
  Check(chmod(path.c_str(), lower ? lower->status.st_mode & 07777 : 0755), "set the mode of", path);
  if (!lower) return;
  const base::Fd folder(
      Check(openat(lower->parent.get(), lower->name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW),
            "open", path));
  CopyAttributes(folder.get(), path);
  folder_times_[path] = lower->status.st_mtim;
}

// The set is sorted, so a folder becomes opaque before the whiteouts inside it are looked up.
void LayerWriter::ApplyWhiteouts() {
  for (const std::string& path : whiteouts_) {
    // Skip the whiteout if a later entry has replaced one of its parent folders by a symbolic link.
    if (WithRealParent(path) != path) continue;
    const mode_t type = TypeAt(path);
    if (type == S_IFDIR) MakeOpaque(path);
    // Create the whiteout only if it hides something. Otherwise it could show up in the listing of
    // a folder that only this layer has.
    if (type == 0 && stack_.Find(path)) Check(mknod(path.c_str(), S_IFCHR, 0), "hide", path);
  }
}

}  // namespace swarm::images::helper
