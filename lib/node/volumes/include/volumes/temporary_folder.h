// Folders in which the files of a volume gather. A sweep deletes those that nobody has locked.
// Threading: [blocking].
#pragma once

#include <fcntl.h>
#include <sys/file.h>

#include <cstdlib>
#include <string>

#include "base/fd.h"
#include "volumes/helper_protocol.h"

namespace swarm::volumes {

// If that fails, the result is empty and errno is set.
inline base::Fd LockFolder(const std::string& path, int flags = 0) {
  base::Fd folder(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder && flock(folder.get(), LOCK_EX | flags) != 0) return {};
  return folder;
}

// Creates a folder with a new name in `parent`, sets `path`, and returns as LockFolder does.
inline base::Fd CreateTemporaryFolder(const std::string& parent, std::string* path) {
  // The parent's lock keeps a sweep from seeing the new folder before that is locked.
  const base::Fd creating = LockFolder(parent);
  *path = parent + "/" + std::string(kTemporaryPrefix) + "XXXXXX";
  if (!creating || mkdtemp(path->data()) == nullptr) return {};
  return LockFolder(*path);
}

}  // namespace swarm::volumes
