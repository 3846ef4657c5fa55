#include "service/warnings.h"

#include <chrono>

#include "gotext/gotext.h"
#include "service/defaults.h"

namespace swarm::services {
namespace {

Duration DurationFromProto(const google::protobuf::Duration& duration) {
  return std::chrono::seconds(duration.seconds()) + std::chrono::nanoseconds(duration.nanos());
}

}  // namespace

std::string WarningAbout(const ::docker::swarmkit::v1::ServiceSpec& spec) {
  auto task = spec.task();
  InsertTaskDefaults(&task);
  const auto& policy = task.restart();
  const Duration window = DurationFromProto(policy.window());
  const Duration delay = DurationFromProto(policy.delay());
  // Use floating point, because the user may set a huge number of attempts.
  const double needed =
      static_cast<double>(policy.max_attempts()) * static_cast<double>(delay.count());
  if (policy.max_attempts() == 0 || window <= Duration::zero() ||
      static_cast<double>(window.count()) > needed) {
    return "";
  }
  return "the service may be restarted forever: " + std::to_string(policy.max_attempts()) +
         " restarts, each " + gotext::FormatDuration(delay) +
         " after the last task ended, never fall into a restart window of " +
         gotext::FormatDuration(window) + "; choose a longer window, or 0s to count all restarts";
}

}  // namespace swarm::services
