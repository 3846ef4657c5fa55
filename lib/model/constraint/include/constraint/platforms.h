// Whether a node has one of the platforms of a service. Threading: [any]; a pure function.
#pragma once

#include <algorithm>
#include <string_view>

#include "swarmkit/v1/objects.pb.h"

namespace swarm::constraint {

inline bool HasPlatform(const ::docker::swarmkit::v1::Placement& placement,
                        const ::docker::swarmkit::v1::Node& node) {
  if (!node.description().has_platform()) return false;
  const auto canonical = [](std::string_view architecture) -> std::string_view {
    if (architecture == "x86_64") return "amd64";
    return architecture == "aarch64" ? "arm64" : architecture;
  };
  const auto& own = node.description().platform();
  return std::ranges::any_of(placement.platforms(), [&](const auto& listed) {
    return (listed.os().empty() || listed.os() == own.os()) &&
           (listed.architecture().empty() ||
            canonical(listed.architecture()) == canonical(own.architecture()));
  });
}

}  // namespace swarm::constraint
