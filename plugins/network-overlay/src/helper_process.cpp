#include "helper_process.h"

#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <fstream>
#include <utility>

#include "base/child_process.h"
#include "base/fd.h"

namespace swarm::network_overlay {
namespace {

constexpr int kMillisecondsToEnd = 5000;
constexpr std::chrono::minutes kLongestStart{1};

}  // namespace

std::string ProcessStatus(pid_t process, const std::string& field) {
  const std::string prefix = field + ":\t";
  std::ifstream status("/proc/" + std::to_string(process) + "/status");
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with(prefix)) return line.substr(prefix.size());
  }
  return "";
}

std::string ReadShortText(int file) {
  std::string text(1024, '\0');
  const ssize_t size = pread(file, text.data(), text.size(), 0);
  text.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
  while (!text.empty() && text.back() == '\n') text.pop_back();
  return text;
}

Result<std::string> RunHelper(std::vector<std::string> command, int input) {
  const base::Fd error_output = base::MemoryFile();
  const std::string program = command[0];
  base::ChildProcess child = base::Spawn(
      {.command = std::move(command), .descriptors = {input, base::kDevNull, error_output.get()}});
  if (!child) {
    return Status(Code::kFailedPrecondition, "cannot run " + program + ": " + std::strerror(errno));
  }
  if (!child.Wait(kLongestStart))
    return Status(Code::kUnavailable, program + " did not start within a minute");
  return ReadShortText(error_output.get());
}

void EndHelpers(int lock, LockPart part) {
  for (pid_t helper = LockedBy(lock, part); helper > 0; helper = LockedBy(lock, part)) {
    const base::Fd process(static_cast<int>(syscall(SYS_pidfd_open, helper, 0)));
    // Check again, because the PID could have been reused meanwhile.
    if (LockedBy(lock, part) != helper) continue;
    syscall(SYS_pidfd_send_signal, process.get(), SIGKILL, nullptr, 0);
    pollfd ended{process.get(), POLLIN, 0};
    if (!process || TEMP_FAILURE_RETRY(poll(&ended, 1, kMillisecondsToEnd)) <= 0) return;
  }
}

}  // namespace swarm::network_overlay
