#include "kept_mounts.h"

#include <fcntl.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "supervisor/system.h"
#include "swarm/check.h"

namespace swarm::executor_external {
namespace {

constexpr const char* kThreadsNetwork = "/proc/thread-self/ns/net";

Status CannotDo(const std::string& what) {
  const bool forbidden = errno == EPERM || errno == EACCES;
  return {Code::kFailedPrecondition,
          supervisor::WithErrno("cannot " + what) + (forbidden ? "; run swarmd as root" : "")};
}

bool RaiseLoopback() {
  const base::Fd handle(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq request{};
  std::snprintf(request.ifr_name, sizeof request.ifr_name, "lo");
  request.ifr_flags = IFF_UP;
  return ioctl(handle.get(), SIOCSIFFLAGS, &request) == 0;
}

}  // namespace

bool IsMounted(const std::string& path) {
  struct stat own{};
  struct stat parent{};
  return stat(path.c_str(), &own) == 0 && stat(supervisor::FolderOf(path).c_str(), &parent) == 0 &&
         own.st_dev != parent.st_dev;
}

std::string IdOfNamespace(const std::string& path) {
  struct stat info{};
  return stat(path.c_str(), &info) == 0 ? std::to_string(info.st_ino) : "";
}

Status MountNetwork(const std::string& source, const std::string& path) {
  const bool mounted = supervisor::MakeFolders(supervisor::FolderOf(path), 0700) &&
                       base::Fd(open(path.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0600)) &&
                       mount(source.c_str(), path.c_str(), nullptr, MS_BIND, nullptr) == 0;
  return mounted ? Status::Ok() : CannotDo("mount the task's network namespace at " + path);
}

Status MountNewNetwork(const std::string& path) {
  const std::string what = "make a network namespace for the task";
  const base::Fd before(open(kThreadsNetwork, O_RDONLY | O_CLOEXEC));
  if (!before || unshare(CLONE_NEWNET) != 0) return CannotDo(what);
  Status status = RaiseLoopback() ? MountNetwork(kThreadsNetwork, path) : CannotDo(what);
  const bool returned = setns(before.get(), CLONE_NEWNET) == 0;
  SWARM_CHECK(returned, "a thread must be able to return to its network namespace");
  return status;
}

Status MountImage(const std::vector<std::string>& layers, const std::string& writable,
                  const std::string& path) {
  const std::string what = "mount the image at " + path + " with a writable layer in " + writable;
  if (!supervisor::MakeFolders(supervisor::FolderOf(path), 0700)) return CannotDo(what);
  for (const std::string& folder :
       {path, writable + "/upper", writable + "/work", writable + "/empty"}) {
    if (!supervisor::MakeFolders(folder, 0755)) return CannotDo(what);
  }
  // The task's root gets this mode, and swarmd's umask must not lock other users out of it.
  if (chmod((writable + "/upper").c_str(), 0755) != 0) return CannotDo(what);
  // Mount options are limited to one page and treat commas and colons specially, so name the
  // folders by short paths in /proc/self/fd.
  std::vector<base::Fd> opened;
  const auto short_name = [&opened](const std::string& folder) {
    opened.emplace_back(open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    return "/proc/self/fd/" + std::to_string(opened.back().get());
  };
  std::string options = "index=off,upperdir=" + short_name(writable + "/upper");
  options += ",workdir=" + short_name(writable + "/work") + ",lowerdir=";
  for (auto layer = layers.rbegin(); layer != layers.rend(); ++layer) {
    // The kernel refuses a layer that is listed twice.
    if (std::find(layers.rbegin(), layer, *layer) == layer) options += short_name(*layer) + ":";
  }
  options += short_name(writable + "/empty");
  // Try `volatile` (Linux 5.10) first. Without it, each task's unmount syncs the file system.
  for (const char* more : {",volatile", ""}) {
    if (mount("overlay", path.c_str(), "overlay", MS_NODEV, (options + more).c_str()) == 0) {
      return Status::Ok();
    }
    if (errno != EINVAL) break;
  }
  return CannotDo(what);
}

Status Unmount(const std::string& path) {
  if (::access(path.c_str(), F_OK) != 0) return Status::Ok();
  // The program may have mounted more there.
  while (umount2(path.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) == 0) {
  }
  return std::remove(path.c_str()) == 0 ? Status::Ok() : CannotDo("remove " + path);
}

}  // namespace swarm::executor_external
