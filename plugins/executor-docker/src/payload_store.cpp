// Payload files in a folder of this machine that is in memory.
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/fd.h"
#include "payload.h"

namespace swarm::executor_docker {
namespace {

Status SystemError(const std::string& what) {
  return {Code::kFailedPrecondition, what + ": " + std::strerror(errno)};
}

namespace fs = std::filesystem;

bool InMemory(const std::string& folder) {
  struct statfs found{};
  return statfs(folder.c_str(), &found) == 0 &&
         (found.f_type == TMPFS_MAGIC || found.f_type == RAMFS_MAGIC);
}

// A config may be a script, but /run usually has the flag noexec, which mounts inherit. Without the
// right to mount, the file stays readable.
void AllowPrograms(const std::string& folder) {
  struct statvfs found{};
  if (statvfs(folder.c_str(), &found) == 0 && (found.f_flag & ST_NOEXEC) != 0 &&
      mount(folder.c_str(), folder.c_str(), "", MS_BIND, "") == 0) {
    (void)mount("", folder.c_str(), "", MS_REMOUNT | MS_BIND | MS_NOSUID | MS_NODEV, "");
  }
}

void RemoveTaskFolder(const fs::path& folder) {
  while (umount2(folder.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) == 0) {
  }
  std::error_code ignored;
  fs::remove_all(folder, ignored);
}

constexpr const char* kOtherWay =
    "; with payload_dir: \"\" and remote_secrets: true files are written into the containers "
    "instead";

// The machine's owner of a file that a container is to see with the owner asked for.
Result<std::pair<uid_t, gid_t>> OwnerOf(const PayloadFile& file, const FileAccess& access) {
  if (access.rootless && (file.uid != 0 || file.gid != 0)) {
    return Status(Code::kFailedPrecondition,
                  file.target +
                      ": an engine that runs without root can mount files of root only, "
                      "not of " +
                      std::to_string(file.uid) + ":" + std::to_string(file.gid) + kOtherWay);
  }
  return std::pair<uid_t, gid_t>(access.root_uid + file.uid, access.root_gid + file.gid);
}

Status WriteFile(const std::string& path, const PayloadFile& file, const FileAccess& access) {
  SWARM_ASSIGN_OR_RETURN(const auto owner, OwnerOf(file, access));
  unlink(path.c_str());
  if (file.pipe && mkfifo(path.c_str(), 0600) != 0) return SystemError("cannot make " + path);
  // A pipe opens at once only for reading.
  const base::Fd out(
      open(path.c_str(),
           file.pipe ? O_RDONLY | O_NONBLOCK | O_CLOEXEC : O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
           0600));
  if (out.get() < 0) return SystemError("cannot make " + path);
  if (!file.pipe && !base::WriteAll(out.get(), file.data))
    return SystemError("cannot write " + path);
  if (owner != std::pair(geteuid(), getegid()) &&
      fchown(out.get(), owner.first, owner.second) != 0) {
    const Status error =
        SystemError("cannot give " + file.target + " to its owner " + std::to_string(owner.first) +
                    ":" + std::to_string(owner.second));
    return {error.code(), error.message() + kOtherWay};
  }
  if (fchmod(out.get(), file.mode) != 0) return SystemError("cannot set the mode of " + path);
  return {};
}

class LinuxPayloadStore final : public PayloadStore {
 public:
  explicit LinuxPayloadStore(std::string folder) : folder_(std::move(folder)) {}

  Result<std::vector<BoundFile>> Put(const pb::Task& task, const std::vector<PayloadFile>& files,
                                     const FileAccess& access) noexcept override {
    const std::string root = RootOf(task.node_id());
    SWARM_RETURN_IF_ERROR(Prepare(root));
    const std::string folder = FolderOf(task);
    if (mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) {
      return SystemError("cannot make " + folder);
    }
    for (const std::string& one : {root, folder}) SWARM_RETURN_IF_ERROR(GiveFolder(one, access));
    std::vector<BoundFile> out;
    for (const PayloadFile& file : files) {
      const std::string path = folder + (file.pipe ? kPipeName : "/" + std::to_string(out.size()));
      SWARM_RETURN_IF_ERROR(WriteFile(path, file, access));
      if ((file.mode & 0111) != 0) AllowPrograms(folder);
      out.push_back({path, file.target});
    }
    return out;
  }

  std::string FolderOf(const pb::Task& task) const noexcept override {
    return RootOf(task.node_id()) + "/" + task.id();
  }

  void Remove(const pb::Task& task) noexcept override {
    const std::string root = RootOf(task.node_id());
    std::error_code ignored;
    if (task.id().empty() || !fs::exists(root, ignored)) return;
    RemoveTaskFolder(FolderOf(task));
    LetGo(root);
  }

  void Retain(const std::string& node_id, const std::set<std::string>& tasks) noexcept override {
    const std::string root = RootOf(node_id);
    std::error_code error;
    std::vector<fs::path> gone;
    for (fs::directory_iterator entry(root, error), end; !error && entry != end;
         entry.increment(error)) {
      if (!tasks.contains(entry->path().filename().string())) gone.push_back(entry->path());
    }
    for (const fs::path& path : gone) RemoveTaskFolder(path);
    if (!gone.empty()) LetGo(root);
  }

 private:
  std::string RootOf(const std::string& node_id) const {
    return folder_ + "/" + (node_id.empty() ? "node" : node_id);
  }

  // Mounts are made as the containers' root, who must reach the files, and nobody else.
  static Status GiveFolder(const std::string& folder, const FileAccess& access) {
    // The machine's own root reaches everything.
    if (access.root_uid == 0 || access.root_uid == geteuid() ||
        chown(folder.c_str(), access.root_uid, access.root_gid) == 0) {
      return {};
    }
    return SystemError("cannot give " + folder + " to user " + std::to_string(access.root_uid) +
                       ", whom the engine's containers run as");
  }

  static Status Prepare(const std::string& root) {
    std::error_code error;
    fs::create_directories(root, error);
    if (error) return {Code::kFailedPrecondition, "cannot make " + root + ": " + error.message()};
    chmod(root.c_str(), 0700);
    if (InMemory(root)) return {};
    if (mount("tmpfs", root.c_str(), "tmpfs", MS_NOSUID | MS_NODEV, "mode=0700") == 0) {
      return {};
    }
    return SystemError(
        "secrets and configs are kept in memory only, and no tmpfs can be mounted "
        "at " +
        root + "; set payload_dir to a folder on a tmpfs, such as one below /run/user/" +
        std::to_string(geteuid()));
  }

  // When nothing is in it any more.
  static void LetGo(const std::string& root) {
    std::error_code error;
    if (!fs::is_empty(root, error) || error) return;
    umount(root.c_str());
    rmdir(root.c_str());
  }

  const std::string folder_;
};

}  // namespace

std::unique_ptr<PayloadStore> MakePayloadStore(std::string folder) {
  return std::make_unique<LinuxPayloadStore>(std::move(folder));
}

}  // namespace swarm::executor_docker
