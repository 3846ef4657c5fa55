// The labels that concern local volumes.
#pragma once

#include <string_view>

namespace swarm::volumes {

// A service with this label and value is not tied to its volumes.
inline constexpr std::string_view kPolicyLabel = "swarm.volumes";
inline constexpr std::string_view kDisposable = "disposable";
// A service's label with names of volumes, separated by commas. The service's new volumes are
// created on the node that has those, because another service mounts them together.
inline constexpr std::string_view kNearLabel = "swarm.volumes.near";
// The engine label of a node that answers requests about its volumes.
inline constexpr std::string_view kServedLabel = "swarm.local-volumes";

}  // namespace swarm::volumes
