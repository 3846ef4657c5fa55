// Mounting, for supervisors that have a mount namespace of their own. Functions that return a text
// say what went wrong, or nothing.
#pragma once

#include <linux/mount.h>
#include <sys/mount.h>
#include <sys/types.h>

#include <string>

#include "supervisor/plan.h"
#include "supervisor/system.h"

namespace swarm::supervisor {

// One thing to be put at a path.
struct Place {
  std::string target;
  const PlanMount* mount = nullptr;  // null: a file
  base::Fd tree;                     // the source, detached; of bind mounts and files
  bool folder = true;
};

int MountSetattr(int folder, const char* path, unsigned flags, const mount_attr& attributes);
// A detached copy of what is mounted at the path.
base::Fd CloneTree(const std::string& path, bool recursive);
// Opens `path` from `folder` with O_PATH. `resolve`: RESOLVE_BENEATH or RESOLVE_IN_ROOT of openat2.
base::Fd OpenBelow(const std::string& folder, const std::string& path, std::uint64_t resolve);
bool IsFolder(const base::Fd& tree);

// Sets the place's tree. A new volume is given to the user.
std::string OpenSource(const PlanMount& mount, uid_t user, gid_t group, Place* place);
std::string MakeTarget(const Place& place);
// A tmpfs stays writable, for the mount points in it.
std::string Attach(Place& place);

std::string WriteSecret(const PlanFile& file, const std::string& path);

}  // namespace swarm::supervisor
