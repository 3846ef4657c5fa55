#include "switch_holder.h"

#include <poll.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "helper_process.h"
#include "switch_lock.h"
#include "switch_traces.h"

namespace swarm::network_overlay {
namespace {

// The time that the helper needs to clean up the host before it exits.
constexpr std::chrono::seconds kHelperCleanupTime{2};
constexpr std::chrono::milliseconds kWait{10};
constexpr int kChecksWithoutWakeupUntilHung = 4;

std::string ErrnoSuffix() { return std::string(": ") + std::strerror(errno); }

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
  // The path must be absolute, because the helper changes its working directory.
  const std::string state_dir = std::filesystem::absolute(folder, error).string();
  std::filesystem::create_directories(state_dir, error);
  const std::string path = state_dir + "/lock";
  base::Fd lock(open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock) return Status(Code::kFailedPrecondition, "cannot open " + path + ErrnoSuffix());
  for (auto waited = std::chrono::milliseconds(0); !LockAsOwner(lock.get()); waited += kWait) {
    if (waited > kHelperCleanupTime) {
      // Kill a helper that holds the lock: the helper takes it at each wakeup, and may have hung
      // since. This cannot kill a swarmd, because a swarmd's lock reveals no PID.
      EndHelpers(lock.get(), LockPart::kOwner);
      if (LockAsOwner(lock.get())) break;
      return Status(Code::kFailedPrecondition,
                    "another swarmd uses " + state_dir + "; give each swarmd its own folder");
    }
    poll(nullptr, 0, static_cast<int>(kWait.count()));
  }
  std::string name = ReadShortText(lock.get());
  const bool used_before = IsSwitchName(name);
  if (!used_before) {
    name = NewName();
    if (name.empty() || ftruncate(lock.get(), 0) != 0 ||
        pwrite(lock.get(), name.data(), name.size(), 0) != static_cast<ssize_t>(name.size())) {
      return Status(Code::kFailedPrecondition, "cannot write " + path + ErrnoSuffix());
    }
  }
  return SwitchHolder(state_dir, std::move(lock), std::move(name), used_before);
}

bool SwitchHolder::running() const { return LockedBy(lock_.get(), LockPart::kHolder) > 0; }

Result<links::NetworkNamespace> SwitchHolder::Find() const {
  const pid_t helper = LockedBy(lock_.get(), LockPart::kHolder);
  if (helper <= 0) return Status(Code::kNotFound, "no process holds the switch " + name_);
  auto space = links::NetworkNamespace::At("/proc/" + std::to_string(helper) + "/ns/net");
  // Check again, because the PID could have been reused meanwhile.
  if (space.ok() && LockedBy(lock_.get(), LockPart::kHolder) != helper) {
    return Status(Code::kNotFound, "the process that held the switch " + name_ + " has ended");
  }
  return space;
}

Status SwitchHolder::Start(const std::string& program, const links::NetworkNamespace& space,
                           const std::string& esp_family) const {
  EndHelpers(lock_.get(), LockPart::kHolder);
  std::vector<std::string> command = {program, state_dir_, name_};
  if (!esp_family.empty()) command.push_back(esp_family);
  // The helper goes to the background as soon as it holds the namespace.
  SWARM_ASSIGN_OR_RETURN(const std::string error_output, RunHelper(std::move(command), space.fd()));
  if (running()) return Status::Ok();
  return {Code::kFailedPrecondition, program + " does not hold the switch: " + error_output};
}

std::uint16_t SwitchHolder::EspPort(bool ipv6) const {
  struct flock range = LockRange(LockPart::kHolder, F_WRLCK);
  range.l_start = EspPortsAt(ipv6);
  range.l_len = kPortRange;
  if (fcntl(lock_.get(), F_GETLK, &range) != 0 || range.l_type == F_UNLCK) return 0;
  return static_cast<std::uint16_t>(range.l_start - EspPortsAt(ipv6));
}

bool SwitchHolder::EndIfHung() {
  const pid_t helper = LockedBy(lock_.get(), LockPart::kHolder);
  if (IsRunnable(helper)) return false;
  // The helper of every release wakes up every two seconds, and the kernel counts the wakeups.
  const std::string now = ProcessStatus(helper, "voluntary_ctxt_switches");
  const bool silent = std::exchange(wakeups_, now) == now && !now.empty();
  checks_without_wakeup_ = silent ? checks_without_wakeup_ + 1 : 0;
  // Kill only once: a process that is blocked on a disk exits when the disk answers.
  if (checks_without_wakeup_ != kChecksWithoutWakeupUntilHung) return false;
  EndHelpers(lock_.get(), LockPart::kHolder);
  return true;
}

void SwitchHolder::End() const {
  EndHelpers(lock_.get(), LockPart::kHolder);
  EndHelpers(lock_.get(), LockPart::kNames);
}

}  // namespace swarm::network_overlay
