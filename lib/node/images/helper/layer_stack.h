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

  // Opens the new layer and the folder of all layers, so that they can be reached after a chroot.
  // A question that the new layer does not settle waits for the lower ones.
  explicit LayerStack(const std::string& top);

  // What is visible at a clean path. Follows no symbolic link, so it never leaves the layers.
  // `below`: as if the new layer had nothing at the path itself.
  std::optional<Found> Find(const std::string& path, bool below = false);
  // The names in the roots of all layers.
  std::set<std::string> NamesInRoot();

 private:
  // False if there is no layer at that depth.
  bool Reach(std::size_t depth);

  base::Fd all_;                  // empty once the lower layers are open
  std::vector<base::Fd> layers_;  // the top first
};

}  // namespace swarm::images::helper
