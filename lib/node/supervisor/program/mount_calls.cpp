#include "supervisor/mount_calls.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

namespace swarm::supervisor {

bool IsFolder(const base::Fd& tree) {
  struct stat info{};
  return fstat(tree.get(), &info) == 0 && S_ISDIR(info.st_mode);
}

base::Fd OpenBelow(const std::string& folder, const std::string& path, std::uint64_t resolve) {
  const base::Fd root(open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  open_how how{};
  how.flags = O_PATH | O_CLOEXEC;
  how.resolve = resolve | RESOLVE_NO_MAGICLINKS;
  long opened = -1;
  // Retry, because resolving ".." fails with EAGAIN if anything on the machine was mounted or
  // renamed meanwhile.
  for (int attempt = 0; root && attempt < 100; ++attempt) {
    opened = syscall(SYS_openat2, root.get(), path.c_str(), &how, sizeof how);
    if (opened >= 0 || errno != EAGAIN) break;
  }
  return base::Fd(static_cast<int>(opened));
}

int MountSetattr(int folder, const char* path, unsigned flags, const mount_attr& attributes) {
  return static_cast<int>(
      syscall(SYS_mount_setattr, folder, path, flags, &attributes, sizeof attributes));
}

base::Fd CloneTree(const std::string& path, bool recursive) {
  const unsigned flags =
      OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | (recursive ? static_cast<unsigned>(AT_RECURSIVE) : 0U);
  return base::Fd(static_cast<int>(syscall(SYS_open_tree, AT_FDCWD, path.c_str(), flags)));
}

std::string OpenSource(const PlanMount& mount, uid_t user, gid_t group, Place* place) {
  if (mount.kind == PlanMount::Kind::kTmpfs) return {};
  const bool make = mount.kind == PlanMount::Kind::kVolume || mount.create_source;
  struct stat info{};
  const bool made = make && stat(mount.source.c_str(), &info) != 0;
  if (made && !MakeFolders(mount.source, 0755)) return WithErrno("cannot make " + mount.source);
  if (mount.kind == PlanMount::Kind::kVolume && geteuid() == 0 && (user != 0 || group != 0)) {
    std::error_code error;
    const bool untouched = info.st_uid == 0 && (info.st_mode & 0777) == 0755 && !mount.read_only &&
                           mount.subpath.empty() && std::filesystem::is_empty(mount.source, error);
    if ((made || untouched) && chown(mount.source.c_str(), user, group) != 0) {
      return WithErrno("cannot give " + mount.source + " to its user");
    }
  }
  place->tree = CloneTree(mount.source, mount.recursive);
  if (!place->tree) {
    if (errno == ENOENT) return "invalid bind mount source, source path not found: " + mount.source;
    return WithErrno("cannot bind " + mount.source);
  }
  place->folder = IsFolder(place->tree);
  return {};
}

// Creates the mount point if it is missing. It is not removed afterwards.
std::string MakeTarget(const Place& place) {
  struct stat info{};
  if (stat(place.target.c_str(), &info) == 0) {
    if (S_ISDIR(info.st_mode) == place.folder) return {};
    return "cannot mount on " + place.target + ": it is " +
           (place.folder ? "not a folder" : "a folder");
  }
  if (place.folder) {
    return MakeFolders(place.target, 0755) ? "" : WithErrno("cannot make " + place.target);
  }
  if (!MakeFolders(FolderOf(place.target), 0755)) {
    return WithErrno("cannot make " + FolderOf(place.target));
  }
  const base::Fd file(open(place.target.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0444));
  return file ? "" : WithErrno("cannot make " + place.target);
}

std::string Attach(Place& place) {
  const std::string failure = "cannot mount on " + place.target;
  if (place.mount && place.mount->kind == PlanMount::Kind::kTmpfs) {
    unsigned long flags = MS_NOSUID | MS_NODEV;
    if (!place.mount->executable) flags |= MS_NOEXEC;
    const char* path = place.target.c_str();
    if (mount("tmpfs", path, "tmpfs", flags, place.mount->options.c_str()) != 0) {
      return WithErrno(failure);
    }
    return {};
  }
  mount_attr attributes{};
  unsigned recursive = AT_RECURSIVE;
  if (place.mount) {
    static constexpr std::uint64_t kPropagations[] = {MS_PRIVATE, MS_SLAVE, MS_SHARED};
    attributes.propagation = kPropagations[static_cast<std::size_t>(place.mount->propagation)];
    if (!place.mount->propagation_recursive) recursive = 0;
  } else {
    attributes.propagation = MS_PRIVATE;
  }
  const auto change = [&](unsigned depth) {
    return MountSetattr(place.tree.get(), "", AT_EMPTY_PATH | depth, attributes) == 0;
  };
  if (!change(recursive)) return WithErrno(failure);
  if (!place.mount || place.mount->read_only) {
    attributes = {};
    attributes.attr_set = MOUNT_ATTR_RDONLY;
    const bool all = !place.mount || place.mount->read_only_recursive;
    if (!change(all ? static_cast<unsigned>(AT_RECURSIVE) : 0U)) return WithErrno(failure);
  }
  if (syscall(SYS_move_mount, place.tree.get(), "", AT_FDCWD, place.target.c_str(),
              MOVE_MOUNT_F_EMPTY_PATH) != 0) {
    return WithErrno(failure);
  }
  return {};
}

std::string WriteSecret(const PlanFile& file, const std::string& path) {
  if (!MakeFolders(FolderOf(path), 0755)) return WithErrno("cannot make " + FolderOf(path));
  const base::Fd out(open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!out || !base::WriteAll(out.get(), file.data) ||
      fchown(out.get(), static_cast<uid_t>(file.user), static_cast<gid_t>(file.group)) != 0 ||
      fchmod(out.get(), static_cast<mode_t>(file.mode)) != 0) {
    return WithErrno("cannot write " + file.target);
  }
  return {};
}

}  // namespace swarm::supervisor
