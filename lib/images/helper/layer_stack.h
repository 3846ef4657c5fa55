// Finds files in a stack of layers as overlayfs would, without mounting it.
#pragma once

#include <sys/stat.h>

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/fd.h"

namespace swarm::images::helper {

inline constexpr const char* kOpaqueAttribute = "trusted.overlay.opaque";

class LayerStack {
 public:
  struct Found {
    base::Fd parent;
    std::string name;
    struct stat status;
  };

  // Opens the folders, the base first, so that they can be reached after a chroot.
  explicit LayerStack(const std::vector<std::string>& folders);

  // What is visible at a clean path. Follows no symbolic link, so it never leaves the layers.
  std::optional<Found> Find(const std::string& path) const;
  // The names in the roots of all layers.
  std::set<std::string> NamesInRoot() const;

 private:
  std::vector<base::Fd> layers_;  // the top first
};

}  // namespace swarm::images::helper
