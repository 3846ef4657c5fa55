// Mount helpers for supervisors that have their own mount namespace. A function that returns a
// string returns an error message, which is empty on success.
#pragma once

#include <linux/mount.h>
#include <sys/mount.h>
#include <sys/types.h>

#include <string>

#include "supervisor/plan.h"
#include "supervisor/system.h"

namespace swarm::supervisor {

// A mount, secret or config that is to appear at a path in the task.
struct Place {
  std::string target;
  const PlanMount* mount = nullptr;  // null for a secret or config
  base::Fd tree;                     // the detached source of a bind mount or a file
  bool folder = true;
};

int MountSetattr(int folder, const char* path, unsigned flags, const mount_attr& attributes);
// Returns a detached copy of the mount at `path`.
base::Fd CloneTree(const std::string& path, bool recursive);
// Opens `path` relative to `folder` with O_PATH. `resolve` is openat2's RESOLVE_BENEATH or
// RESOLVE_IN_ROOT.
base::Fd OpenBelow(const std::string& folder, const std::string& path, std::uint64_t resolve);
bool IsFolder(const base::Fd& tree);

// Opens the mount's source as `place->tree`. A new volume is owned by `user` and `group`.
std::string OpenSource(const PlanMount& mount, uid_t user, gid_t group, Place* place);
std::string MakeTarget(const Place& place);
// Mounts `place` at its target. A tmpfs stays writable, so that mount points can be made in it.
std::string Attach(Place& place);

std::string WriteSecret(const PlanFile& file, const std::string& path);

}  // namespace swarm::supervisor
