#include "slots/standbys.h"

#include "model/options.h"

namespace swarm::slots {

Result<Duration> SilenceTimeoutOf(const pb::ClusterSpec& spec) {
  if (option::kSilenceTimeout.TextIn(spec.annotations().labels()) == nullptr)
    return Duration::zero();
  if (const auto timeout = option::kSilenceTimeout.In(spec.annotations())) return *timeout;
  return Status(Code::kInvalidArgument,
                "the label swarm.silence-timeout must be a duration from 0s to 24h, such as 30s");
}

}  // namespace swarm::slots
