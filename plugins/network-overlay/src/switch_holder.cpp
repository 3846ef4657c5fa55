#include "switch_holder.h"

#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <system_error>

#include "switch_lock.h"
#include "switch_traces.h"

namespace swarm::network_overlay {
namespace {

// The helper needs that long to remove what is on the host, before it ends.
constexpr std::chrono::seconds kHelperCleans{2};
constexpr std::chrono::milliseconds kWait{10};
constexpr int kMillisecondsToEnd = 5000;

std::string WhyNot() { return std::string(": ") + std::strerror(errno); }

std::string ReadWhole(int file) {
  std::string text(1024, '\0');
  const ssize_t size = pread(file, text.data(), text.size(), 0);
  text.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
  while (!text.empty() && text.back() == '\n') text.pop_back();
  return text;
}

std::string NewName() {
  std::uint32_t number = 0;
  if (getrandom(&number, sizeof number, 0) != sizeof number) return {};
  std::array<char, 16> text{};
  std::snprintf(text.data(), text.size(), "swarm%08x", number);
  return text.data();
}

bool LockAsOwner(int file) {
  struct flock range = LockRange(LockPart::kOwner, F_WRLCK);
  return fcntl(file, F_OFD_SETLK, &range) == 0;
}

}  // namespace

Result<SwitchHolder> SwitchHolder::Own(const std::string& folder) {
  std::error_code error;
  // The helper leaves the working directory.
  const std::string state_dir = std::filesystem::absolute(folder, error).string();
  std::filesystem::create_directories(state_dir, error);
  const std::string path = state_dir + "/lock";
  links::Descriptor lock(open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock) return Status(Code::kFailedPrecondition, "cannot open " + path + WhyNot());
  for (auto waited = std::chrono::milliseconds(0); !LockAsOwner(lock.get()); waited += kWait) {
    if (waited > kHelperCleans) {
      return Status(Code::kFailedPrecondition,
                    "another swarmd uses " + state_dir + "; give each a folder of its own");
    }
    poll(nullptr, 0, static_cast<int>(kWait.count()));
  }
  std::string name = ReadWhole(lock.get());
  const bool used_before = IsSwitchName(name);
  if (!used_before) {
    name = NewName();
    if (name.empty() || ftruncate(lock.get(), 0) != 0 ||
        pwrite(lock.get(), name.data(), name.size(), 0) != static_cast<ssize_t>(name.size())) {
      return Status(Code::kFailedPrecondition, "cannot write " + path + WhyNot());
    }
  }
  return SwitchHolder(state_dir, std::move(lock), std::move(name), used_before);
}

bool SwitchHolder::running() const { return LockedBy(lock_.get(), LockPart::kHolder) > 0; }

Result<links::NetworkNamespace> SwitchHolder::Find() const {
  const pid_t helper = LockedBy(lock_.get(), LockPart::kHolder);
  if (helper <= 0) return Status(Code::kNotFound, "no process holds the switch " + name_);
  auto space = links::NetworkNamespace::At("/proc/" + std::to_string(helper) + "/ns/net");
  // Meanwhile the number could have become another process's.
  if (space.ok() && LockedBy(lock_.get(), LockPart::kHolder) != helper) {
    return Status(Code::kNotFound, "the process that held the switch " + name_ + " has ended");
  }
  return space;
}

Status SwitchHolder::Start(const std::string& program, const links::NetworkNamespace& space) const {
  const links::Descriptor words(memfd_create("swarm-switch", MFD_CLOEXEC));
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, space.fd(), 0);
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
  std::string path = program;
  std::string folder = state_dir_;
  std::string name = name_;
  std::array<char*, 4> arguments{path.data(), folder.data(), name.data(), nullptr};
  std::array<char*, 1> environment{nullptr};
  pid_t child = 0;
  const int error =
      posix_spawn(&child, path.c_str(), &files, &attributes, arguments.data(), environment.data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  if (error != 0) {
    return {Code::kFailedPrecondition, "cannot run " + program + ": " + std::strerror(error)};
  }
  // It goes to the background as soon as it holds the namespace.
  int status = 0;
  while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  if (running()) return Status::Ok();
  return {Code::kFailedPrecondition,
          program + " does not hold the switch: " + ReadWhole(words.get())};
}

void SwitchHolder::End() const {
  const pid_t helper = LockedBy(lock_.get(), LockPart::kHolder);
  if (helper <= 0) return;
  const links::Descriptor process(static_cast<int>(syscall(SYS_pidfd_open, helper, 0)));
  if (!process || LockedBy(lock_.get(), LockPart::kHolder) != helper) return;
  syscall(SYS_pidfd_send_signal, process.get(), SIGKILL, nullptr, 0);
  pollfd ended{process.get(), POLLIN, 0};
  poll(&ended, 1, kMillisecondsToEnd);
}

}  // namespace swarm::network_overlay
