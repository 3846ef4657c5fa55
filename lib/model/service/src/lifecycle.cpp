#include "model/lifecycle.h"

#include <algorithm>
#include <chrono>

#include "model/hooks.h"
#include "swarm/times.h"

namespace swarm::model {
namespace {

// A Docker Engine may have stored a negative duration.
Duration NotNegative(const google::protobuf::Duration& stored) {
  return std::max(ToDuration(stored), Duration::zero());
}

}  // namespace

Restart RestartOf(const pb::TaskSpec& task) {
  const pb::RestartPolicy& policy = task.restart();
  Restart out{.delay = policy.has_delay() ? NotNegative(policy.delay()) : kDefaultRestartDelay,
              .max_attempts = policy.max_attempts(),
              .window = NotNegative(policy.window())};
  // Without a policy every task is restarted, but an empty policy means "none".
  if (!task.has_restart() || policy.condition() == pb::RestartPolicy::ANY) return out;
  out.when = policy.condition() == pb::RestartPolicy::ON_FAILURE ? Restart::When::kOnFailure
                                                                 : Restart::When::kNever;
  return out;
}

Duration GraceOf(const pb::ContainerSpec& container) {
  return container.has_stop_grace_period() ? NotNegative(container.stop_grace_period())
                                           : kDefaultGrace;
}

Duration StopTimeoutOf(const pb::TaskSpec& task) {
  return PreStopTimeOf(task.container()) +
         std::max<Duration>(std::chrono::minutes(1),
                            GraceOf(task.container()) + std::chrono::seconds(30));
}

bool HasHealthCheck(const pb::TaskSpec& task) {
  const auto& test = task.container().healthcheck().test();
  return !test.empty() && test.Get(0) != "NONE";
}

bool EndsWhenHealthy(const pb::TaskSpec& task, const pb::UpdateConfig& config) {
  return HasHealthCheck(task) && !config.has_monitor() &&
         config.failure_action() == pb::UpdateConfig::PAUSE && config.max_failure_ratio() == 0;
}

}  // namespace swarm::model
