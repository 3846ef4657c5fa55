#include "socket_mounts.h"

#include <dirent.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <memory>
#include <optional>
#include <set>
#include <system_error>
#include <vector>

#include "base/child_process.h"
#include "base/fd.h"
#include "base/strings.h"

namespace swarm::dockerapi {
namespace {

constexpr std::chrono::seconds kRemountTimeout(10);

// A line of /proc/PID/mountinfo.
struct MountEntry {
  std::string device;
  std::string root;  // the path within the file system, with "//deleted" once it is unlinked
  std::string target;
  bool read_only = false;
};

// The kernel writes blanks and backslashes as "\040" and "\134".
std::string UnescapeMountPath(std::string path) {
  for (std::size_t at = 0; (at = path.find('\\', at)) != path.npos; ++at) {
    const long code = std::strtol(path.substr(at + 1, 3).c_str(), nullptr, 8);
    path.replace(at, 4, 1, static_cast<char>(code));
  }
  return path;
}

std::vector<MountEntry> MountsOf(const std::string& process) {
  const base::Fd file(open((process + "/mountinfo").c_str(), O_RDONLY | O_CLOEXEC));
  std::vector<MountEntry> out;
  for (const std::string& line : base::Split(base::ReadAll(file.get()), '\n')) {
    const std::vector<std::string> fields = base::Split(line, ' ');
    if (fields.size() < 6) continue;
    out.push_back({fields[2], UnescapeMountPath(fields[3]), UnescapeMountPath(fields[4]),
                   fields[5].starts_with("ro")});
  }
  return out;
}

// Returns the device and root that mountinfo shows for a mount of a deleted file at this path.
MountEntry DeletedMountOf(const std::string& path) {
  const auto folder = [](const std::string& name) { return name == "/" ? "" : name; };
  MountEntry out;
  for (const MountEntry& mount : MountsOf("/proc/self")) {
    const std::string target = folder(mount.target);
    if (!path.starts_with(target + "/") || target.size() < out.target.size()) continue;
    out = {mount.device, folder(mount.root) + path.substr(target.size()) + "//deleted", target};
  }
  return out;
}

// Returns the inode of the process's namespace of this kind, or 0 if it cannot be read.
ino_t NamespaceOf(const std::string& process, const char* kind) {
  struct stat status{};
  return stat((process + "/ns/" + kind).c_str(), &status) == 0 ? status.st_ino : 0;
}

// Runs in a forked child of a threaded process, so it makes only system calls. Returns errno or 0.
int ReplaceMount(int mount_namespace, int tree, const char* folder, const char* name) {
  struct stat old{};
  if (setns(mount_namespace, CLONE_NEWNS) != 0 || chdir(folder) != 0 || lstat(name, &old) != 0) {
    return errno;
  }
  // The container may have mounted something else over the socket.
  if (!S_ISSOCK(old.st_mode)) return ENOTSOCK;
  // Nothing can be mounted on top of a deleted file.
  if (umount2(name, MNT_DETACH | UMOUNT_NOFOLLOW) != 0) return errno;
  return move_mount(tree, "", AT_FDCWD, name, MOVE_MOUNT_F_EMPTY_PATH) == 0 ? 0 : errno;
}

// Returns errno or 0.
int RenewMount(const std::string& socket, const std::string& process, const MountEntry& mount) {
  const base::Fd mount_namespace(open((process + "/ns/mnt").c_str(), O_RDONLY | O_CLOEXEC));
  if (!mount_namespace) return errno;
  const base::Fd tree(open_tree(AT_FDCWD, socket.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC));
  mount_attr attributes{};
  attributes.attr_set = mount.read_only ? MOUNT_ATTR_RDONLY : 0;
  attributes.propagation = MS_PRIVATE;
  if (!tree || mount_setattr(tree.get(), "", AT_EMPTY_PATH, &attributes, sizeof attributes) != 0) {
    return errno;
  }
  const std::size_t name_at = mount.target.rfind('/') + 1;
  const std::string folder = mount.target.substr(0, name_at);
  // Fork, because only a single-threaded process may enter a mount namespace.
  const pid_t child = fork();
  if (child < 0) return errno;
  if (child == 0) {
    _exit(ReplaceMount(mount_namespace.get(), tree.get(), folder.c_str(), &mount.target[name_at]));
  }
  const std::optional<int> status = base::ChildProcess(child).Wait(kRemountTimeout);
  return status && WIFEXITED(*status) ? WEXITSTATUS(*status) : ETIMEDOUT;
}

}  // namespace

void RenewSocketMounts(const std::string& socket, const Logger& logger) {
  const MountEntry stale = DeletedMountOf(socket);
  const ino_t own_users = NamespaceOf("/proc/self", "user");
  std::set<ino_t> seen;
  const std::unique_ptr<DIR, int (*)(DIR*)> processes(opendir("/proc"), closedir);
  while (const dirent* entry = processes ? readdir(processes.get()) : nullptr) {
    if (entry->d_name[0] < '1' || entry->d_name[0] > '9') continue;
    const std::string process = std::string("/proc/") + entry->d_name;
    // Skip other user namespaces: any user can create them, and they are not the node's containers.
    const ino_t users = NamespaceOf(process, "user");
    if (users != 0 && users != own_users) continue;
    const ino_t mounts = NamespaceOf(process, "mnt");
    if (mounts != 0 && !seen.insert(mounts).second) continue;
    for (const MountEntry& mount : MountsOf(process)) {
      if (mount.device != stale.device || mount.root != stale.root) continue;
      const int error = RenewMount(socket, process, mount);
      if (error == 0) continue;
      logger.Warn(
          "a container's mount of Docker's socket is dead and cannot be renewed; run swarmd as "
          "root, or replace the task with `docker service update --force`",
          {{"pid", entry->d_name},
           {"target", mount.target},
           {"error", std::generic_category().message(error)}});
    }
  }
}

}  // namespace swarm::dockerapi
