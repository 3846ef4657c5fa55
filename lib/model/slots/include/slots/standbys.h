// The tasks of an unreachable ("silent") node may still run. Such a task is *kept* until a
// *standby*, its replacement on another node, serves.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <string_view>

#include "reasons/reasons.h"
#include "swarm/runtime.h"
#include "swarm/status.h"
#include "swarm/task.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::slots {

// The label of a standby. Its value is the ID of the task that is kept.
inline constexpr const char* kStandbyLabel = "swarm.standby-for";
// A label of the cluster: how long a machine may be unreachable before its node is down.
inline constexpr const char* kSilenceTimeoutLabel = "swarm.silence-timeout";
// An engine label in the copy of a node that its agent gets. It lists, separated by spaces, the
// addresses of the nodes whose tasks are no longer kept.
inline constexpr const char* kGivenUpLabel = "swarm.network.given-up";

// Returns zero if the label is not set.
Result<Duration> SilenceTimeoutOf(const pb::ClusterSpec& spec);

inline bool IsInMassLoss(const pb::Node& node) {
  return reasons::ReasonOfNode(node) == reasons::NodeReason::kMassLoss;
}
inline bool KeepsTasks(const pb::Node& node) {
  return IsInMassLoss(node) || reasons::ReasonOfNode(node) == reasons::NodeReason::kSilent;
}

// Whether the task was created as a standby, and has not taken over its slot.
inline bool WasStandby(const Task& task) {
  return task.extras && task.extras->annotations.labels().contains(kStandbyLabel);
}
inline bool IsStandby(const Task& task) {
  return task.desired_state <= pb::RUNNING && WasStandby(task);
}
inline bool IsStandby(const pb::Task& task) {
  return task.desired_state() <= pb::RUNNING && task.annotations().labels().contains(kStandbyLabel);
}
inline const std::string& KeptTaskOf(const Task& standby) {
  return standby.extras->annotations.labels().at(kStandbyLabel);
}

// Whether the restart condition is `none`. Such a task gets no standby. A task without a restart
// policy is always restarted.
inline bool NeverRestarts(const pb::TaskSpec& spec) {
  return spec.has_restart() && spec.restart().condition() == pb::RestartPolicy::NONE;
}
// Whether the restart policy may leave a slot without a task.
inline bool LimitsRestarts(const pb::TaskSpec& spec) {
  return NeverRestarts(spec) || spec.restart().max_attempts() > 0;
}

}  // namespace swarm::slots
