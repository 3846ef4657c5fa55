// A snapshot of volumes pauses their tasks with the kernel's freezer. It records the end of the
// pause in an extended attribute of their cgroups, so that health checks can ignore the pause.
// Threading: [any].
#pragma once

#include <fcntl.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <chrono>
#include <string>

#include "base/fd.h"

namespace swarm::volumes {

// The attribute's value is a PauseTime. During the pause, it is the pause's deadline.
inline constexpr const char* kPauseEndAttribute = "trusted.swarm.pause-end";
using PauseTime = std::chrono::steady_clock::time_point;

inline bool HasFreezerOfVersion1() { return ::access("/sys/fs/cgroup/freezer/tasks", F_OK) == 0; }

inline std::string FreezerRoot() {
  return HasFreezerOfVersion1() ? "/sys/fs/cgroup/freezer" : "/sys/fs/cgroup";
}

inline bool WasPausedSince(pid_t process, PauseTime since) {
  const base::Fd file(
      open(("/proc/" + std::to_string(process) + "/cgroup").c_str(), O_RDONLY | O_CLOEXEC));
  const std::string lines = base::ReadAll(file.get());
  const std::size_t start =
      lines.find('/', lines.find(HasFreezerOfVersion1() ? ":freezer:" : "0::"));
  if (start == std::string::npos) return false;
  // A container can create cgroups below its own, so check the parents too.
  for (std::string group = lines.substr(start, lines.find('\n', start) - start); group.size() > 1;
       group.resize(group.rfind('/'))) {
    PauseTime end;
    if (getxattr((FreezerRoot() + group).c_str(), kPauseEndAttribute, &end, sizeof end) > 0)
      return end >= since;
  }
  return false;
}

}  // namespace swarm::volumes
