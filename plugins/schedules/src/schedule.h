// Parses the labels that say when a service runs.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "cron/expression.h"
#include "model/options.h"
#include "swarm/runtime.h"
#include "swarm/status.h"
#include "swarmkit/v1/specs.pb.h"

namespace swarm::schedules {

namespace pb = ::docker::swarmkit::v1;

struct Schedule {
  // The cron expression and the time zone as one text. If it changes, the service's record is
  // reset.
  std::string text;
  cron::Expression times;
  cron::Zone zone;
  option::Overlap overlap = option::Overlap::kSkip;
  option::Missed missed = option::Missed::kSkip;
};

// Returns nullopt if the service has no schedule, and an error if its labels are wrong.
// `default_zone` applies if the labels name no time zone.
Result<std::optional<Schedule>> ReadSchedule(const pb::ServiceSpec& spec,
                                             const std::string& default_zone);

}  // namespace swarm::schedules
