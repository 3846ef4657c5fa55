// swarm-copy reads and writes the files of a task for its supervisor, so that an image needs no
// `tar`. TaskFiles in swarm/task_access.h defines how paths are interpreted.
//
//   swarm-copy stat PATH [FD]     prints "<mode> <size> <modified>", a newline, and a link's target
//   swarm-copy read PATH [FD]     prints a tar archive
//   swarm-copy write FOLDER [FD]  unpacks the tar archive on standard input
//
// `--owner=UID:GID` before `write` replaces the owners that the archive names.
//
// FD is the mount namespace of a container, which the program enters first. The kernel then
// resolves every path within the container, even if the task changes symbolic links meanwhile.
// Without FD, the program has been started with the mounts and rights of the task.
//
// The exit code is a Code of swarm/status.h, and the reason is on standard error.
#include <fcntl.h>
#include <linux/capability.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <string>

#include "copy.h"
#include "supervisor/system.h"
#include "tar/reader.h"

namespace swarm::supervisor::copy {
namespace {

// Drops all capabilities that reach beyond files, such as those for devices or other processes.
bool KeepOnlyRightsToFiles() {
  constexpr std::uint32_t kKept =
      1U << CAP_CHOWN | 1U << CAP_DAC_OVERRIDE | 1U << CAP_FOWNER | 1U << CAP_FSETID;
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  __user_cap_data_struct sets[2] = {{kKept, kKept, 0}, {0, 0, 0}};
  return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && syscall(SYS_capset, &header, sets) == 0;
}

void EnterContainer(int mounts) {
  // setns fails if another thread shares the working directory, as ThreadSanitizer's thread does.
  // unshare(CLONE_FS) ends that sharing.
  if (!tar::LoadCharacterSets() || unshare(CLONE_FS) != 0 || setns(mounts, CLONE_NEWNS) != 0 ||
      !KeepOnlyRightsToFiles()) {
    Fail(Code::kInternal, WithErrno("cannot enter the container's files"));
  }
  close(mounts);
}

void Describe(const std::string& path) {
  namespace fs = std::filesystem;
  struct stat info{};
  if (lstat(path.c_str(), &info) != 0) Fail(errno, "find", path);
  std::string target;
  if (S_ISLNK(info.st_mode)) {
    std::error_code error;
    const fs::path next = fs::path(path).parent_path() / fs::read_symlink(path, error);
    target = fs::weakly_canonical(next, error);
    if (error) target = next.lexically_normal();
  }
  // The multiplication wraps around for times that are centuries away.
  const auto nanos =
      static_cast<std::int64_t>(static_cast<std::uint64_t>(info.st_mtim.tv_sec) * 1'000'000'000 +
                                static_cast<std::uint64_t>(info.st_mtim.tv_nsec));
  (void)base::WriteAll(1, std::to_string(info.st_mode) + " " + std::to_string(info.st_size) + " " +
                              std::to_string(nanos) + "\n" + target);
}

[[noreturn]] void Run(int argc, char** argv) {
  std::optional<Owner> owner;
  if (Owner named; argc > 1 && std::sscanf(argv[1], "--owner=%u:%u", &named.uid, &named.gid) == 2) {
    owner = named;
    --argc;
    ++argv;
  }
  const std::string operation = argc == 3 || argc == 4 ? argv[1] : "";
  if (operation != "stat" && operation != "read" && operation != "write") {
    Fail(Code::kInvalidArgument,
         "swarm-copy copies the files of tasks for swarmd. Do not run it directly.\n");
  }
  // This process counts towards the task's memory limit, so the OOM killer must choose it first.
  WriteFile("/proc/self/oom_score_adj", "1000");
  const base::Fd own_files(open("/proc/self/fd", O_PATH | O_DIRECTORY | O_CLOEXEC));
  const bool container = argc == 4;
  if (container) EnterContainer(std::atoi(argv[3]));
  const std::string path = std::string(argv[2][0] == '/' ? "" : "/") + argv[2];
  if (operation == "stat") Describe(path);
  if (operation == "read") Pack(path, own_files.get());
  if (operation == "write") Unpack(path, container, owner);
  // Exit handlers must not run in a container: LeakSanitizer's fails without its /proc.
  _exit(0);
}

Code CodeOf(int error) {
  switch (error) {
    case ENOENT:
      return Code::kNotFound;
    case ENOTDIR:
    case ELOOP:
    case ENAMETOOLONG:
      return Code::kInvalidArgument;
    case EACCES:
    case EPERM:
    case EROFS:
      return Code::kPermissionDenied;
    case ENOSPC:
    case EDQUOT:
      return Code::kResourceExhausted;
    default:
      return Code::kUnknown;
  }
}

}  // namespace

void Fail(Code code, const std::string& why) {
  (void)base::WriteAll(2, why);
  _exit(static_cast<int>(code));
}

void Fail(int error, const char* action, const std::string& path) {
  Fail(CodeOf(error),
       std::string("cannot ") + action + " " + path + " in the task: " + std::strerror(error));
}

}  // namespace swarm::supervisor::copy

int main(int argc, char** argv) { swarm::supervisor::copy::Run(argc, argv); }
