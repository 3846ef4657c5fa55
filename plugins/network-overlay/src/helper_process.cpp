#include "helper_process.h"

#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "links/descriptor.h"

namespace swarm::network_overlay {
namespace {

constexpr int kMillisecondsToEnd = 5000;

}  // namespace

std::string ReadShortText(int file) {
  std::string text(1024, '\0');
  const ssize_t size = pread(file, text.data(), text.size(), 0);
  text.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
  while (!text.empty() && text.back() == '\n') text.pop_back();
  return text;
}

Result<std::string> RunHelper(std::vector<std::string> command, int input) {
  const links::Descriptor words(memfd_create("stderr", MFD_CLOEXEC));
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, input, 0);
  posix_spawn_file_actions_addopen(&files, 1, "/dev/null", O_WRONLY, 0);
  posix_spawn_file_actions_adddup2(&files, words.get(), 2);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t none;
  sigset_t all;
  sigemptyset(&none);
  sigfillset(&all);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setsigdefault(&attributes, &all);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  std::vector<char*> arguments;
  arguments.reserve(command.size() + 1);
  for (std::string& word : command) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  std::array<char*, 1> environment{nullptr};
  pid_t child = 0;
  const int error =
      posix_spawn(&child, arguments[0], &files, &attributes, arguments.data(), environment.data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  if (error != 0) {
    return Status(Code::kFailedPrecondition,
                  "cannot run " + command[0] + ": " + std::strerror(error));
  }
  int status = 0;
  while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  return ReadShortText(words.get());
}

void EndHelpers(int lock, LockPart part) {
  for (pid_t helper = LockedBy(lock, part); helper > 0; helper = LockedBy(lock, part)) {
    const links::Descriptor process(static_cast<int>(syscall(SYS_pidfd_open, helper, 0)));
    // Meanwhile the number could have become another process's.
    if (LockedBy(lock, part) != helper) continue;
    syscall(SYS_pidfd_send_signal, process.get(), SIGKILL, nullptr, 0);
    pollfd ended{process.get(), POLLIN, 0};
    if (!process || TEMP_FAILURE_RETRY(poll(&ended, 1, kMillisecondsToEnd)) <= 0) return;
  }
}

}  // namespace swarm::network_overlay
