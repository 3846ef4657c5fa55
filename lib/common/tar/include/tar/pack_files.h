// Packs files that may change meanwhile. Threading: [blocking].
#pragma once

#include <sys/types.h>

#include <functional>
#include <string>

#include "tar/error.h"
#include "tar/writer.h"

namespace swarm::tar {

struct PackOptions {
  // Returns whether to pack a file that has this st_mode. Tar cannot hold sockets.
  std::function<bool(const std::string& path, mode_t mode)> includes;
  bool keeps_owners = false;  // otherwise everything belongs to root
  // The folder /proc/self/fd, for files that are not trusted. With it, the very file that was
  // inspected is read, so a name that has become a device never opens the device.
  int own_files = -1;
};

// Packs a file, link or folder under `name`, or a folder's contents if `name` is empty, and closes
// the archive. No link within a folder is followed. Files that vanish are left out, and so are the
// contents of /proc and /sys, which have no sizes.
Outcome PackFiles(Writer& out, const std::string& path, const std::string& name,
                  const PackOptions& options);

}  // namespace swarm::tar
