// Resolves a container's paths from its bundle, through the image's symlinks and the mounts that
// the runtime will make. No symlink can lead out of the container's files.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/fd.h"

namespace swarm::executor_oci {

class ContainerPaths {
 public:
  // Adds a mount. `target` must be resolved. A mount without a `source` (a tmpfs) counts as empty.
  void Mount(const std::string& target, const std::string& source);
  // Returns the absolute path without symlinks. The path need not exist. Returns nothing if the
  // links form a loop or the path gets too long.
  std::optional<std::string> Resolve(const std::string& path) const;
  // Opens the path with O_PATH.
  base::Fd Open(const std::string& path) const;

 private:
  base::Fd OpenResolved(const std::string& path) const;
  // Returns the target of the link `name` in the resolved `folder`, or "" if it is not a link.
  std::string ReadLink(const std::string& folder, const std::string& name) const;

  std::map<std::string, std::string> sources_ = {{"", "rootfs"}};  // by mount target
};

}  // namespace swarm::executor_oci
