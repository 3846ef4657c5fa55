// For how long a snapshot of a service's volumes may pause its tasks. Threading: [any]; pure
// functions.
#pragma once

#include <algorithm>
#include <chrono>

#include "base/strings.h"
#include "base/units.h"
#include "swarmkit/v1/specs.pb.h"
#include "volumes/labels.h"

namespace swarm::volumes {

inline constexpr std::chrono::milliseconds kLongestPause = std::chrono::minutes(10);

inline std::chrono::milliseconds MaxPauseOf(const docker::swarmkit::v1::Annotations& service) {
  using std::chrono::milliseconds;
  const auto label = service.labels().find(std::string(kMaxPauseLabel));
  const auto given =
      label == service.labels().end()
          ? std::nullopt
          : base::ParseDuration(base::Trim(label->second), base::DurationSyntax::kConfig);
  return std::clamp(std::chrono::ceil<milliseconds>(given.value_or(std::chrono::seconds(10))),
                    milliseconds(1), kLongestPause);
}

}  // namespace swarm::volumes
