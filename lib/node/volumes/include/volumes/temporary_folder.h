// Temporary folders in which a volume's files are staged. A cleanup (the *sweep*) deletes each such
// folder that is not locked.
// Threading: [blocking].
#pragma once

#include <fcntl.h>
#include <sys/file.h>

#include <cstdlib>
#include <string>
#include <string_view>

#include "base/fd.h"

namespace swarm::volumes {

inline constexpr std::string_view kTemporaryPrefix = ".swarm-tmp-";

// Opens and locks a folder. On failure, the result is empty and errno is set.
inline base::Fd LockFolder(const std::string& path, int flags = 0) {
  base::Fd folder(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder && flock(folder.get(), LOCK_EX | flags) != 0) return {};
  return folder;
}

// Creates a folder with a new name in `parent`, sets `path`, and returns the result of LockFolder.
inline base::Fd CreateTemporaryFolder(const std::string& parent, std::string* path) {
  // The parent's lock keeps a sweep from seeing the new folder before it is locked.
  const base::Fd creating = LockFolder(parent);
  *path = parent + "/" + std::string(kTemporaryPrefix) + "XXXXXX";
  if (!creating || mkdtemp(path->data()) == nullptr) return {};
  return LockFolder(*path);
}

}  // namespace swarm::volumes
