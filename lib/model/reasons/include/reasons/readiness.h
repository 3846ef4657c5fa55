// How a node reports that a task is alive but not ready. SwarmKit's states cannot express that, so
// the status carries a reason (see reasons.h).
// Threading: [any]; pure functions.
#pragma once

#include <string_view>

#include "reasons/reasons.h"
#include "swarmkit/v1/specs.pb.h"

namespace swarm::reasons {

namespace pb = ::docker::swarmkit::v1;

// If this label of a service is "true", a failing health check does not stop a task that was never
// healthy, as in Compose.
inline constexpr const char* kMayStartUnhealthyLabel = "swarm.may-start-unhealthy";
// If this label of a service is "false", nodes do not check whether a task listens on the port that
// its label swarm.domain names.
inline constexpr const char* kCheckPortsLabel = "swarm.check-ports";

inline bool MayStartUnhealthy(const pb::Annotations& service) {
  const auto label = service.labels().find(kMayStartUnhealthyLabel);
  return label != service.labels().end() && label->second == "true";
}
inline bool HasHealthCheck(const pb::TaskSpec& spec) {
  const auto& test = spec.container().healthcheck().test();
  return !test.empty() && test.Get(0) != "NONE";
}
// Whether an update is complete as soon as its last task is healthy. The result is false if the
// tasks have no health check, if the user has set the monitoring period, or if the user has changed
// how failures during that period are handled.
inline bool EndsWhenHealthy(const pb::TaskSpec& spec, const pb::UpdateConfig& config) {
  return HasHealthCheck(spec) && !config.has_monitor() &&
         config.failure_action() == pb::UpdateConfig::PAUSE && config.max_failure_ratio() == 0;
}

inline bool AwaitsPort(pb::TaskState state, std::string_view message) {
  return state == pb::RUNNING && ReasonOfMessage(message) == TaskReason::kClosedPort;
}
// Whether the task is alive but not ready. Such a task makes its service count as failing.
inline bool IsUnready(pb::TaskState state, std::string_view error) {
  const TaskReason reason = ReasonOfError(error);
  return (state == pb::RUNNING && reason == TaskReason::kClosedPort) ||
         (state == pb::STARTING && reason == TaskReason::kUnhealthySinceStart);
}

}  // namespace swarm::reasons
