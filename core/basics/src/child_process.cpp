#include "base/child_process.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <csignal>

namespace swarm::base {
namespace {

std::vector<char*> ToArgv(std::vector<std::string>& texts) {
  std::vector<char*> out;
  out.reserve(texts.size() + 1);
  for (std::string& text : texts) out.push_back(text.data());
  out.push_back(nullptr);
  return out;
}

// Adds the actions that make `sources` the child's descriptors 0, 1, 2 and so on, and that close
// all other descriptors. Returns an errno, or 0.
int AddDescriptors(const std::vector<int>& sources, posix_spawn_file_actions_t* actions) {
  const int count = static_cast<int>(sources.size());
  int spare = count;
  for (const int source : sources) spare = std::max(spare, source + 1);
  int error = 0;
  // Descriptors are assigned in ascending order, so a source with a lower number than its target
  // would be overwritten before it is used. Copy such a source to a spare number first.
  const auto needs_copy = [&](int fd) { return sources[fd] != kDevNull && sources[fd] < fd; };
  for (int fd = 0; fd < count && error == 0; ++fd) {
    if (needs_copy(fd)) error = posix_spawn_file_actions_adddup2(actions, sources[fd], spare + fd);
  }
  for (int fd = 0; fd < count && error == 0; ++fd) {
    const int source = needs_copy(fd) ? spare + fd : sources[fd];
    error = source == kDevNull
                ? posix_spawn_file_actions_addopen(actions, fd, "/dev/null", O_RDWR, 0)
                : posix_spawn_file_actions_adddup2(actions, source, fd);
  }
  return error != 0 ? error : posix_spawn_file_actions_addclosefrom_np(actions, count);
}

}  // namespace

pid_t Spawn(SpawnOptions options) {
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t signals;
  sigemptyset(&signals);
  posix_spawnattr_setsigmask(&attributes, &signals);
  sigfillset(&signals);
  posix_spawnattr_setsigdefault(&attributes, &signals);
  posix_spawnattr_setflags(&attributes,
                           POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF |
                               (options.own_process_group ? POSIX_SPAWN_SETPGROUP : 0));
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  int error = options.command.empty() ? EINVAL : AddDescriptors(options.descriptors, &actions);
  pid_t child = -1;
  if (error == 0) {
    const auto spawn = options.search_path ? posix_spawnp : posix_spawn;
    error = spawn(&child, options.command[0].c_str(), &actions, &attributes,
                  ToArgv(options.command).data(), ToArgv(options.environment).data());
  }
  posix_spawn_file_actions_destroy(&actions);
  posix_spawnattr_destroy(&attributes);
  errno = error;
  return error == 0 ? child : -1;
}

int WaitForChild(pid_t child) {
  int status = 0;
  return TEMP_FAILURE_RETRY(waitpid(child, &status, 0)) < 0 ? -1 : status;
}

std::optional<int> WaitForChild(pid_t child, std::chrono::milliseconds timeout) {
  const Fd process(static_cast<int>(syscall(SYS_pidfd_open, child, 0)));
  pollfd ended{process.get(), POLLIN, 0};
  const auto milliseconds = static_cast<int>(std::clamp<std::int64_t>(timeout.count(), 0, INT_MAX));
  if (!process || TEMP_FAILURE_RETRY(poll(&ended, 1, milliseconds)) != 0) {
    return WaitForChild(child);
  }
  kill(getpgid(child) == child ? -child : child, SIGKILL);
  WaitForChild(child);
  return std::nullopt;
}

Fd MemoryFile(std::string_view content) {
  Fd file(memfd_create("swarmd", MFD_CLOEXEC));
  if (file && (!WriteAll(file.get(), content) || lseek(file.get(), 0, SEEK_SET) != 0)) file.Reset();
  return file;
}

std::string ReadMemoryFile(const Fd& file, std::size_t limit) {
  // Use pread: a child that still runs in the background shares the file's position, so the
  // position must not move.
  struct stat status{};
  if (fstat(file.get(), &status) != 0) return {};
  std::string out(std::min(static_cast<std::size_t>(status.st_size), limit), '\0');
  out.resize(std::max<ssize_t>(pread(file.get(), out.data(), out.size(), 0), 0));
  return out;
}

}  // namespace swarm::base
