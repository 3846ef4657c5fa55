// The mounts that keep a task's network namespace and root alive while swarmd is not running.
// Threading: [blocking].
#pragma once

#include <string>
#include <vector>

#include "swarm/status.h"

namespace swarm::executor_external {

// Returns whether `path` is a mount point. After a reboot, none of these mounts exists.
bool IsMounted(const std::string& path);

// Makes a namespace with only a loopback interface, and mounts it on a new file.
Status MountNewNetwork(const std::string& path);
// Mounts an existing namespace, such as /proc/PID/ns/net, on a file.
Status MountNetwork(const std::string& source, const std::string& path);
// Returns an ID that is unique among existing namespaces, or "" if there is no such file.
std::string IdOfNamespace(const std::string& path);
// Mounts an overlay of `layers` at `path`. The base layer comes first. `writable` is a new folder
// for the task's changes.
Status MountImage(const std::vector<std::string>& layers, const std::string& writable,
                  const std::string& path);
// Unmounts `path` and removes the mount point, but never its contents. Succeeds if it is missing.
Status Unmount(const std::string& path);

}  // namespace swarm::executor_external
