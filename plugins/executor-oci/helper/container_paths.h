// Paths as a container sees them, found from its bundle: through the image's links, and through the
// mounts that the runtime makes. No link leads out of the container's files.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/fd.h"

namespace swarm::executor_oci {

class ContainerPaths {
 public:
  // `target` is resolved. A mount without a `source`, such as a tmpfs, counts as empty.
  void Mount(const std::string& target, const std::string& source);
  // The absolute path without links. It need not exist. Nothing if the links form a loop or the
  // path gets too long.
  std::optional<std::string> Resolve(const std::string& path) const;
  // Opens the path with O_PATH.
  base::Fd Open(const std::string& path) const;

 private:
  base::Fd OpenResolved(const std::string& path) const;
  // Empty if the entry of that resolved folder is no link.
  std::string ReadLink(const std::string& folder, const std::string& name) const;

  std::map<std::string, std::string> sources_ = {{"", "rootfs"}};  // by target
};

}  // namespace swarm::executor_oci
