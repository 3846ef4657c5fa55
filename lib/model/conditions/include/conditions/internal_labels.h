// The labels that swarmd itself writes on nodes, tasks, volumes, networks and the cluster. This
// list serves the manual and the checks of rights. Other code uses this library's typed functions.
// Threading: [any]; constant data.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace swarm::conditions {

struct InternalLabel {
  enum class Object : std::uint8_t { kEngine, kTask, kVolume, kBridgeNetwork, kCluster };

  std::string_view key;  // a prefix if it ends with '.' or ':'
  Object object;
  std::string_view meaning;  // for docs/reference/labels.md, in Markdown
};

std::span<const InternalLabel> InternalLabels();

}  // namespace swarm::conditions
