#include "slots/standbys.h"

#include <chrono>

#include "gotext/gotext.h"

namespace swarm::slots {

Result<Duration> SilenceTimeoutOf(const pb::ClusterSpec& spec) {
  const auto& labels = spec.annotations().labels();
  const auto label = labels.find(kSilenceTimeoutLabel);
  if (label == labels.end()) return Duration::zero();
  const auto timeout = gotext::ParseDuration(label->second);
  if (timeout.ok() && *timeout >= Duration::zero() && *timeout <= std::chrono::days(1))
    return *timeout;
  return Status(Code::kInvalidArgument,
                "the label swarm.silence-timeout must be a duration from 0s to 24h, such as 30s");
}

}  // namespace swarm::slots
