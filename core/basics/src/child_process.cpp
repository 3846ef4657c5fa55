#include "base/child_process.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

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

// Skips the names that `variables` already has: of two entries, shells would take the last.
void InheritEnvironment(std::vector<std::string>& variables) {
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view own = *entry;
    const std::string_view name = own.substr(0, own.find('=') + 1);
    const auto replaces = [name](const std::string& given) { return given.starts_with(name); };
    if (std::ranges::none_of(variables, replaces)) variables.emplace_back(own);
  }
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

// Does not reap the child. One that cannot be waited for counts as exited.
bool HasExited(pid_t child, int flags) {
  siginfo_t info{};
  return TEMP_FAILURE_RETRY(
             waitid(P_PID, static_cast<id_t>(child), &info, WEXITED | WNOWAIT | flags)) != 0 ||
         info.si_pid != 0;
}

}  // namespace

ChildProcess Spawn(SpawnOptions options) {
  if (options.inherits_environment) InheritEnvironment(options.environment);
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
  // posix_spawn cannot set limits. The child is still loading its program at this point.
  if (error == 0 && options.open_files)
    prlimit(child, RLIMIT_NOFILE, &*options.open_files, nullptr);
  errno = error;
  return ChildProcess(error == 0 ? child : -1, options.outlives_owner);
}

ChildProcess& ChildProcess::operator=(ChildProcess&& other) noexcept {
  ChildProcess replaced(std::move(other));
  std::swap(pid_, replaced.pid_);
  std::swap(outlives_owner_, replaced.outlives_owner_);
  return *this;
}

ChildProcess::~ChildProcess() {
  if (!*this) return;
  if (!outlives_owner_) Signal(SIGKILL);
  if (!outlives_owner_ || HasEnded()) Wait();
}

void ChildProcess::Signal(int signal) const {
  if (!*this) return;
  // Only the child can have founded a group with its pid, but it may have left that group.
  kill(-pid_, signal);
  if (getpgid(pid_) != pid_) kill(pid_, signal);
}

bool ChildProcess::HasEnded() const { return !*this || HasExited(pid_, WNOHANG); }

bool ChildProcess::AwaitEnd(std::chrono::milliseconds timeout) const {
  if (!*this) return true;
  const Fd process(timeout == kNoTimeout ? -1 : static_cast<int>(syscall(SYS_pidfd_open, pid_, 0)));
  if (!process) return HasExited(pid_, 0);
  pollfd ended{process.get(), POLLIN, 0};
  const auto milliseconds = static_cast<int>(std::clamp<std::int64_t>(timeout.count(), 0, INT_MAX));
  return TEMP_FAILURE_RETRY(poll(&ended, 1, milliseconds)) != 0;
}

int ChildProcess::Wait() {
  const pid_t child = Release();
  int status = 0;
  errno = ECHILD;
  return child <= 0 || TEMP_FAILURE_RETRY(waitpid(child, &status, 0)) < 0 ? -1 : status;
}

std::optional<int> ChildProcess::Wait(std::chrono::milliseconds timeout,
                                      const std::stop_token& stop) {
  bool ended = false;
  {
    // The callback must be gone before the child is reaped.
    const std::stop_callback on_stop(stop, [this] { Signal(SIGKILL); });
    ended = AwaitEnd(timeout);
  }
  if (!ended) Signal(SIGKILL);
  const int status = Wait();
  return ended ? std::optional(status) : std::nullopt;
}

Captured Capture(SpawnOptions child, const CaptureOptions& options) {
  const Fd input = MemoryFile(options.input);
  const Fd output = MemoryFile();
  const Fd errors = MemoryFile();
  if (!input || !output || !errors) return {.error = errno};
  if (!options.input.empty()) child.descriptors[0] = input.get();
  child.descriptors[1] = output.get();
  child.descriptors[2] = options.joins_errors ? output.get() : errors.get();
  ChildProcess process = Spawn(std::move(child));
  if (!process) return {.error = errno};
  return {.status = process.Wait(options.timeout, options.stop),
          .output = ReadMemoryFile(output, options.most_output),
          .errors = ReadMemoryFile(errors, options.most_output)};
}

bool MakePipe(Fd& reading, Fd& writing) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return false;
  reading.Reset(ends[0]);
  writing.Reset(ends[1]);
  return true;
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
