// Compares the service labels that nodes act on. A task keeps the labels that its service had when
// the task was created. So a deployment that changes such a label must raise `force_update`, which
// replaces the tasks.
// Threading: [any]; a pure function.
#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "privileges/labels.h"
#include "reasons/readiness.h"
#include "swarm/placement.h"
#include "swarm/store.h"

namespace swarm::rollout {

inline std::string ServiceLabel(const pb::ServiceSpec& spec, std::string_view name) {
  const auto found = spec.annotations().labels().find(std::string(name));
  return found != spec.annotations().labels().end() ? found->second : "";
}

inline bool SameLabelsForNodes(const pb::ServiceSpec& a, const pb::ServiceSpec& b) {
  const auto names = std::to_array<std::string_view>(
      {privileges::kPrivilegedLabel, privileges::kDevicesLabel, privileges::kGpusLabel,
       privileges::kDockerSocketLabel, privileges::kPublishAddressLabel, kExecutorLabel,
       reasons::kCheckPortsLabel});
  return std::ranges::all_of(
      names, [&](auto name) { return ServiceLabel(a, name) == ServiceLabel(b, name); });
}

}  // namespace swarm::rollout
