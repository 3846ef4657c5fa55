#include "freezer.h"

#include <poll.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <functional>
#include <thread>

#include "operations.h"
#include "volumes/temporary_folder.h"

namespace swarm::volumes::program {
namespace {

// This attribute distinguishes a snapshot's pause from a `docker pause`, which must not be ended.
constexpr const char* kOwnPauseAttribute = "trusted.swarm.paused";

bool HasOwnPause(const std::string& group) {
  return getxattr(group.c_str(), kOwnPauseAttribute, nullptr, 0) >= 0;
}

bool SetFrozen(const std::string& group, bool frozen) {
  const bool is_v1 = HasFreezerOfVersion1();
  const base::Fd file(
      open((group + (is_v1 ? "/freezer.state" : "/cgroup.freeze")).c_str(), O_WRONLY));
  if (!file) return false;
  return is_v1 ? base::WriteAll(file.get(), frozen ? "FROZEN" : "THAWED")
               : base::WriteAll(file.get(), frozen ? "1" : "0");
}

bool IsFrozen(const std::string& group) {
  const bool is_v1 = HasFreezerOfVersion1();
  const base::Fd file(
      open((group + (is_v1 ? "/freezer.state" : "/cgroup.events")).c_str(), O_RDONLY));
  return base::ReadAll(file.get()).find(is_v1 ? "FROZEN" : "frozen 1") != std::string::npos;
}

// Errors are ignored, because pausing works even if this process may not set trusted attributes.
void RecordPauseEnd(const std::string& group, PauseTime end) {
  (void)setxattr(group.c_str(), kPauseEndAttribute, &end, sizeof end, 0);
}

void Thaw(const std::string& group) {
  if (!SetFrozen(group, false)) return;
  RecordPauseEnd(group, PauseTime::clock::now());
  (void)removexattr(group.c_str(), kOwnPauseAttribute);
}

// Adds the matching cgroups, without descending into them.
void AddGroups(const std::string& parent, const std::function<bool(const std::string&)>& matches,
               std::vector<std::string>* out) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(parent, error), end; at != end; at.increment(error)) {
    if (!at->is_directory(error)) continue;
    matches(at->path()) ? out->push_back(at->path()) : AddGroups(at->path(), matches, out);
  }
}

}  // namespace

std::vector<std::string> FindControlGroups(const std::vector<std::string>& name_parts) {
  std::vector<std::string> out;
  const auto matches = [&](const std::string& group) {
    return std::ranges::any_of(name_parts,
                               [&](const std::string& part) { return group.contains(part); });
  };
  if (!name_parts.empty()) AddGroups(FreezerRoot(), matches, &out);
  std::ranges::sort(out);
  return out;
}

Pause::Pause(const std::vector<std::string>& groups) {
  for (const std::string& group : groups) {
    // A task can lock its own cgroup, so do not wait for the lock.
    base::Fd lock = LockFolder(group, LOCK_NB);
    if (!lock) {
      busy_ = true;
      return;
    }
    locks_.push_back(std::move(lock));
    if (!IsFrozen(group) || HasOwnPause(group)) groups_.push_back(group);
  }
}

Pause::~Pause() { std::ranges::for_each(groups_, Thaw); }

int Pause::Begin(PauseTime deadline) {
  if (busy_) return EBUSY;
  int ends[2];
  const pid_t watchdog = pipe2(ends, O_CLOEXEC) == 0 ? fork() : -1;
  if (watchdog < 0) return errno;
  const base::Fd from_parent(ends[0]);
  to_watchdog_.Reset(ends[1]);
  // Parent and child both call this, so that from here on no signal to the parent's process group
  // reaches the watchdog.
  setpgid(watchdog, 0);
  if (watchdog == 0) {
    (void)signal(SIGTERM, SIG_IGN);
    to_watchdog_.Reset();
    // Thaw at the deadline, and again when the parent closes the pipe or dies. The parent may
    // freeze a cgroup just after the deadline, and then die.
    for (const int timeout : {MillisecondsUntil(deadline), -1}) {
      pollfd hangup{from_parent.get(), POLLIN, 0};
      poll(&hangup, 1, timeout);
      std::ranges::for_each(groups_, Thaw);
    }
    _exit(0);
  }
  for (const std::string& group : groups_) {
    RecordPauseEnd(group, deadline);
    (void)setxattr(group.c_str(), kOwnPauseAttribute, "1", 1, 0);
    // Repeat the write, because with cgroup v1 a process that forks can escape a single freeze.
    while (SetFrozen(group, true) && !IsFrozen(group)) {
      if (MillisecondsUntil(deadline) == 0) return ETIMEDOUT;
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    const int error = errno;
    if (!IsFrozen(group) && ::access(group.c_str(), F_OK) == 0)
      return error != 0 ? error : ETIMEDOUT;
  }
  return 0;
}

void EndAbandonedPauses() {
  std::vector<std::string> groups;
  AddGroups(FreezerRoot(), HasOwnPause, &groups);
  for (const std::string& group : groups) {
    if (const base::Fd lock = LockFolder(group, LOCK_NB)) Thaw(group);
  }
}

}  // namespace swarm::volumes::program
