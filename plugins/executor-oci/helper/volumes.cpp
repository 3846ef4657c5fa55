#include "volumes.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <netdb.h>
#include <sched.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <string_view>

#include "base/bundled.h"
#include "bundle.h"
#include "container_paths.h"
#include "supervisor/workload.h"
#include "volumes/image_files.h"

namespace swarm::executor_oci {
namespace {

using supervisor::CloneTree;
using supervisor::PlanMount;
using supervisor::WithErrno;

struct MountFlag {
  std::string_view name;
  unsigned long bits;
};

// The options that mount(8) turns into flags. The file system gets all others.
constexpr MountFlag kMountFlags[] = {{"defaults", 0},
                                     {"rw", 0},
                                     {"suid", 0},
                                     {"dev", 0},
                                     {"exec", 0},
                                     {"async", 0},
                                     {"atime", 0},
                                     {"ro", MS_RDONLY},
                                     {"nosuid", MS_NOSUID},
                                     {"nodev", MS_NODEV},
                                     {"noexec", MS_NOEXEC},
                                     {"sync", MS_SYNCHRONOUS},
                                     {"dirsync", MS_DIRSYNC},
                                     {"noatime", MS_NOATIME},
                                     {"nodiratime", MS_NODIRATIME},
                                     {"relatime", MS_RELATIME},
                                     {"strictatime", MS_STRICTATIME},
                                     {"bind", MS_BIND},
                                     {"rbind", MS_BIND | MS_REC}};

// Resolves a host, because the kernel's NFS and CIFS clients take only addresses. Returns "" if the
// name is unknown.
std::string AddressOf(const std::string& host) {
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), nullptr, nullptr, &found) != 0) return {};
  char text[NI_MAXHOST] = {};
  getnameinfo(found->ai_addr, found->ai_addrlen, text, sizeof text, nullptr, 0, NI_NUMERICHOST);
  freeaddrinfo(found);
  return text;
}

// Mounts the volume's device at `path`. An error message omits the mount options, because they may
// hold a password.
std::string MountDevice(const PlanMount& volume, const std::string& path) {
  unsigned long flags = 0;
  std::string data;
  for (std::size_t at = 0; at < volume.options.size();) {
    const std::size_t end = std::min(volume.options.find(',', at), volume.options.size());
    std::string option = volume.options.substr(at, end - at);
    at = end + 1;
    const auto* flag = std::ranges::find(kMountFlags, option, &MountFlag::name);
    if (flag != std::end(kMountFlags)) {
      flags |= flag->bits;
      continue;
    }
    if (option.starts_with("addr=")) {
      const std::string address = AddressOf(option.substr(5));
      if (address.empty()) return "cannot find the volume's server " + option.substr(5);
      option = "addr=" + address;
    }
    data += (data.empty() ? "" : ",") + option;
  }
  const std::string failure = "cannot mount " + volume.device + " as type " + volume.type;
  if (!supervisor::MakeFolders(path, 0755) ||
      mount(volume.device.c_str(), path.c_str(), volume.type.c_str(), flags, data.c_str()) != 0) {
    return WithErrno(failure);
  }
  // The kernel ignores the flags of a new bind mount, so apply them with a remount.
  const bool remount = (flags & MS_BIND) != 0 && (flags & ~(MS_BIND | MS_REC)) != 0;
  if (remount && mount("", path.c_str(), "", flags | MS_REMOUNT, "") != 0)
    return WithErrno(failure);
  return {};
}

// Copies with cp, which keeps owners, modes, hard links and extended attributes, also those of the
// folder itself.
std::string CopyTree(const base::Fd& from, const std::string& to) {
  const base::Fd target = CloneTree(to, false);
  // Another container may be using the volume, and must not redirect the copy with a symlink.
  mount_attr no_links{};
  no_links.attr_set = MOUNT_ATTR_NOSYMFOLLOW;
  (void)supervisor::MountSetattr(target.get(), "", AT_EMPTY_PATH, no_links);
  int ends[2];
  if (!target || pipe2(ends, O_CLOEXEC) != 0) return WithErrno("cannot open the volume");
  const base::Fd errors(ends[0]);
  base::Fd errors_end(ends[1]);
  const pid_t child = fork();
  if (child < 0) return WithErrno("cannot fork");
  if (child == 0) {
    if (supervisor::EnterSession({from.get(), ends[1], ends[1]}).empty() &&
        fchdir(target.get()) == 0) {
      execl(base::Bundled("/bin/cp").c_str(), "cp", "-a", "/proc/self/fd/0/.", ".", nullptr);
    }
    (void)base::WriteAll(2, WithErrno("cannot run cp"));
    _exit(127);
  }
  errors_end.Reset();
  const std::string said = base::ReadAll(errors.get());
  int status = 0;
  if (waitpid(child, &status, 0) == child && status == 0) return {};
  return "cannot copy the image's files into the volume: " + said.substr(0, said.find('\n'));
}

// Returns the path of a file next to the volume, where no container can open it.
std::string FileBeside(const PlanMount& volume, const char* ending) {
  return supervisor::FolderOf(volume.source) + "/." +
         volume.source.substr(volume.source.rfind('/') + 1) + ending;
}

// Makes containers that start together set up the volume one at a time. It polls the lock, because
// the watchdog aborts a start that stays blocked for long.
std::string LockVolume(const PlanMount& volume, base::Fd* lock) {
  const std::string path = FileBeside(volume, ".lock");
  lock->Reset(open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  while (*lock) {
    if (flock(lock->get(), LOCK_EX | LOCK_NB) == 0) return {};
    if (errno != EWOULDBLOCK) break;
    usleep(50'000);
  }
  return WithErrno("cannot lock " + path);
}

// Durably removes the ".incomplete" file that marks an unfinished copy. If it came back after a
// crash, the next copy would overwrite user data.
bool RemoveMarker(const std::string& marker) {
  const base::Fd parent(
      open(supervisor::FolderOf(marker).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  return (unlink(marker.c_str()) == 0 || errno == ENOENT) && fsync(parent.get()) == 0;
}

// Removes the marker of a failed copy. A container may write to a volume without filling it first,
// as with `nocopy`, and repeating the copy later would overwrite its data.
std::string AbandonCopy(const PlanMount& volume) {
  const std::string marker = FileBeside(volume, ".incomplete");
  if (::access(marker.c_str(), F_OK) != 0) return {};
  base::Fd lock;
  if (std::string why = LockVolume(volume, &lock); !why.empty()) return why;
  return RemoveMarker(marker) ? "" : WithErrno("cannot remove " + marker);
}

// Copies the image's files into the volume if it is empty or its last copy is incomplete. If
// `durable`, the volume outlives the task, so a copy interrupted by a crash must be detected.
std::string FillFromImage(const PlanMount& volume, const std::string& path, bool durable) {
  const base::Fd image = OpenInImage(volume.target);
  if (!image || !supervisor::IsFolder(image)) return {};
  base::Fd lock;
  if (std::string why = LockVolume(volume, &lock); !why.empty()) return why;
  const std::string marker = FileBeside(volume, ".incomplete");
  std::error_code error;
  const bool empty = std::filesystem::is_empty(path, error);
  if (!empty && ::access(marker.c_str(), F_OK) != 0) return {};
  if (!durable) return CopyTree(image, path);
  if (!supervisor::WriteAtomically(marker, "", true)) return WithErrno("cannot write " + marker);
  if (std::string why = CopyTree(image, path); !why.empty()) return why;
  const base::Fd filled(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (syncfs(filled.get()) != 0 || !RemoveMarker(marker)) {
    return WithErrno("cannot write the image's files to the volume");
  }
  return {};
}

// Refills a slot's volume (an image's VOLUME that outlives the slot's tasks) from each new image,
// until a task has written to it. The *record* beside the volume holds a fingerprint of the copied
// files, and names their image. The caller ensures that no other container uses the volume.
std::string RenewFromImage(const PlanMount& volume, const std::string& image) {
  const std::string& path = volume.source;
  const std::string record_path = FileBeside(volume, volumes::kImageFilesEnding);
  const std::string record = supervisor::ReadWhole(record_path);
  std::error_code error;
  if (!record.ends_with(" " + image) && volumes::HasOnlyImageFiles(path, record)) {
    const std::string marker = FileBeside(volume, ".incomplete");
    if (!supervisor::WriteAtomically(marker, "", true)) return WithErrno("cannot write " + marker);
    // Keep the folder itself, because the leader recognizes the volume by the folder's identity.
    std::filesystem::directory_iterator entry(path, error);
    while (!error && entry != end(entry)) {
      std::filesystem::remove_all(entry->path(), error);
      if (!error) entry.increment(error);
    }
    if (error) return "cannot delete the files of the former image: " + error.message();
  }
  const bool was_empty = std::filesystem::is_empty(path, error);
  if (std::string why = FillFromImage(volume, path, true); !why.empty() || !was_empty) return why;
  // Ignore a failure: without a valid record, the files count as written by a task.
  (void)supervisor::WriteAtomically(record_path, volumes::FingerprintOf(path) + " " + image, true);
  return {};
}

// Fills a slot's volume from the image. The supervisor of each container that uses the volume holds
// a read lock on the ".users" file. A supervisor may replace the files (RenewFromImage) only if it
// first gets the write lock, which proves that it is the only user.
std::string FillSlotVolume(const PlanMount& volume, const std::string& image) {
  const std::string name = FileBeside(volume, ".users");
  base::Fd users(open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  const auto take = [&users](short type) {
    struct flock lock{};
    lock.l_type = type;
    return fcntl(users.get(), F_SETLK, &lock) == 0;
  };
  const bool is_alone = take(F_WRLCK);
  if (std::string why = is_alone ? RenewFromImage(volume, image) : ""; !why.empty()) return why;
  while (!take(F_RDLCK)) {
    if (errno != EAGAIN && errno != EACCES) return WithErrno("cannot lock " + name);
    usleep(50'000);
  }
  (void)users.Release();
  return is_alone ? "" : FillFromImage(volume, volume.source, true);
}

std::string ImageKeyOf(const supervisor::Plan& plan) {
  std::string layers;
  for (const std::string& layer : plan.container.layers) layers += layer + ":";
  return "image-" + std::to_string(std::hash<std::string>()(layers));
}

// Mounts at `path` the mount that the supervisor `holder` has at the same path in its own bundle.
// This enters the holder's namespace, because the kernel clones a mount only from within it.
std::string MountFromHolder(pid_t holder, const std::string& path) {
  const std::string process = "/proc/" + std::to_string(holder);
  const auto open_file = [](const std::string& name) {
    return base::Fd(open(name.c_str(), O_RDONLY | O_CLOEXEC));
  };
  const base::Fd own_mounts = open_file("/proc/self/ns/mnt");
  const base::Fd own_bundle = open_file(".");
  const base::Fd mounts = open_file(process + "/ns/mnt");
  const base::Fd bundle = open_file(process + "/cwd");
  const std::string failure = "cannot share the volume's tmpfs with " + process;
  if (!mounts || !bundle || setns(mounts.get(), CLONE_NEWNS) != 0) return WithErrno(failure);
  const PlanMount writable;
  supervisor::Place place{path, &writable, base::Fd(), true};
  if (fchdir(bundle.get()) == 0) place.tree = CloneTree(path, false);
  // Exit if the way back fails: this process must not continue in another task's bundle.
  if (setns(own_mounts.get(), CLONE_NEWNS) != 0 || fchdir(own_bundle.get()) != 0) _exit(1);
  if (!place.tree || !supervisor::MakeFolders(path, 0755)) return WithErrno(failure);
  return supervisor::Attach(place);
}

// Mounts a tmpfs volume. The containers of a node share the volume, which is freed with the last of
// them. Each of their supervisors holds a read lock on the ".holders" file. A new supervisor
// queries that lock to find the PID of a supervisor that has the mount.
std::string MountSharedTmpfs(const PlanMount& volume, const std::string& path) {
  // The task may mount the same volume twice.
  if (::access(path.c_str(), F_OK) == 0) return {};
  base::Fd lock;
  if (std::string why = LockVolume(volume, &lock); !why.empty()) return why;
  const std::string name = FileBeside(volume, ".holders");
  base::Fd holders(open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  std::string why;
  // Retry, because a holder may exit meanwhile.
  for (pid_t tried = -1;;) {
    struct flock held{};
    held.l_type = F_WRLCK;
    if (!holders || fcntl(holders.get(), F_GETLK, &held) != 0)
      return WithErrno("cannot read " + name);
    if (held.l_pid == tried && !why.empty()) return why;
    tried = held.l_pid;
    why = held.l_type == F_UNLCK ? MountDevice(volume, path) : MountFromHolder(tried, path);
    if (why.empty()) break;
  }
  struct flock own{};
  own.l_type = F_RDLCK;
  return fcntl(holders.Release(), F_SETLK, &own) == 0 ? "" : WithErrno("cannot lock " + name);
}

}  // namespace

bool CoversKernelFiles(const std::string& target) {
  return target == "/" || target == "/dev" || (target + "/").starts_with("/proc/");
}

// Opens and closes each ".users" file: closing any descriptor of a file releases all of the
// process's locks on that file.
void ReleaseVolumes(const supervisor::Plan& plan) {
  for (const PlanMount& mount : plan.mounts) {
    if (mount.kind == PlanMount::Kind::kVolume)
      base::Fd(open(FileBeside(mount, ".users").c_str(), O_RDONLY | O_CLOEXEC)).Reset();
  }
}

std::string PrepareVolume(const supervisor::Plan& plan, const std::string& task_folder,
                          supervisor::Place* place) {
  const PlanMount& volume = *place->mount;
  const auto target = ContainerPaths().Resolve(volume.target);
  if (target && CoversKernelFiles(*target)) return kMisplacedVolume;
  std::string path = volume.source;
  if (volume.type == "tmpfs") {
    path = "shared" + volume.source;
    if (std::string why = MountSharedTmpfs(volume, path); !why.empty()) return why;
  } else if (!volume.device.empty()) {
    path = place->target + ".device";
    if (std::string why = MountDevice(volume, path); !why.empty()) return why;
  }
  const bool of_slot = ::access(FileBeside(volume, volumes::kImageFilesEnding).c_str(), F_OK) == 0;
  if (volume.copy_image && volume.subpath.empty() && ::access(path.c_str(), W_OK) == 0) {
    const bool named = !volume.source.starts_with(task_folder + "/");
    std::string why =
        of_slot ? FillSlotVolume(volume, ImageKeyOf(plan)) : FillFromImage(volume, path, named);
    if (!why.empty()) return why;
  } else if (of_slot) {
    // This container holds no lock, so delete the record that would let a later container replace
    // the files while this container uses them.
    unlink(FileBeside(volume, volumes::kImageFilesEnding).c_str());
  }
  if (!volume.read_only) {
    if (std::string why = AbandonCopy(volume); !why.empty()) return why;
  }
  // Containers write to volumes, so a link in the subpath must not lead out of it.
  const base::Fd part = supervisor::OpenBelow(path, "./" + volume.subpath, RESOLVE_BENEATH);
  if (!part) return WithErrno("cannot open the subpath \"" + volume.subpath + "\" of the volume");
  place->tree = CloneTree("/proc/self/fd/" + std::to_string(part.get()), true);
  if (!place->tree) return WithErrno("cannot bind the volume");
  place->folder = supervisor::IsFolder(place->tree);
  return {};
}

}  // namespace swarm::executor_oci
