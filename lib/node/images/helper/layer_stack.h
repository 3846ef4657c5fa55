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

  // Opens the new layer and the folder of all layers, so that they can be reached after a chroot. A
  // lookup that the new layer cannot answer waits until the lower layers are unpacked.
  explicit LayerStack(const std::string& top);

  // Returns the file that is visible at a clean path. Follows no symbolic link, so it never leaves
  // the layers. If `below` is true, the new layer's own entry at that path is ignored.
  std::optional<Found> Find(const std::string& path, bool below = false);
  // Returns the names in the root folders of all layers.
  std::set<std::string> NamesInRoot();

 private:
  // Opens the lower layers if `depth` needs them. Returns false if there is no layer at that depth.
  bool OpenDownTo(std::size_t depth);

  base::Fd layers_folder_;        // empty once the lower layers are open
  std::vector<base::Fd> layers_;  // the top layer comes first
};

}  // namespace swarm::images::helper
