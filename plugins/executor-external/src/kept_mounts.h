// The mounts that keep a task's network namespace and its root while swarmd is away.
// Threading: [blocking].
#pragma once

#include <string>
#include <vector>

#include "swarm/status.h"

namespace swarm::executor_external {

// False after a reboot.
bool IsMounted(const std::string& path);

// Makes a namespace with only a loopback interface, and mounts it on a new file.
Status MountNewNetwork(const std::string& path);
// Mounts an existing namespace, such as /proc/PID/ns/net, on a file.
Status MountNetwork(const std::string& source, const std::string& path);
// Tells a namespace from others that exist at the same time. Empty if there is no such file.
std::string IdOfNamespace(const std::string& path);
// `layers` has the base layer first. `writable` is a new folder for the task's changes.
Status MountImage(const std::vector<std::string>& layers, const std::string& writable,
                  const std::string& path);
// Also removes the mount point, but never what is in it. OK if there is none.
Status Unmount(const std::string& path);

}  // namespace swarm::executor_external
