// The label swarm.network-mode=none: a task has only a loopback interface. It is a label of the
// container, so a change of it replaces the tasks. ReadLabels checks it.
#pragma once

#include <string>
#include <string_view>

#include "swarmkit/v1/specs.pb.h"

namespace swarm::privileges {

inline constexpr std::string_view kNetworkModeLabel = "swarm.network-mode";

inline bool HasNoNetwork(const ::docker::swarmkit::v1::TaskSpec& spec) {
  const auto& labels = spec.container().labels();
  return !labels.empty() && labels.contains(std::string(kNetworkModeLabel));
}

}  // namespace swarm::privileges
