// The tasks of an unreachable ("silent") node may still run. Such a task is *kept* until a
// *standby*, its replacement on another node, serves.
// Threading: [any]; pure functions.
#pragma once

#include <string>

#include "conditions/node_status.h"
#include "conditions/task_notes.h"
#include "swarm/runtime.h"
#include "swarm/status.h"
#include "swarm/task.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::slots {

// Returns how long a machine may be unreachable before its node is down, or zero if the cluster
// does not have option::kSilenceTimeout.
Result<Duration> SilenceTimeoutOf(const pb::ClusterSpec& spec);

inline bool IsInMassLoss(const pb::Node& node) {
  return conditions::ReasonOfNode(node) == conditions::NodeReason::kMassLoss;
}
inline bool KeepsTasks(const pb::Node& node) {
  const conditions::NodeReason reason = conditions::ReasonOfNode(node);
  return reason == conditions::NodeReason::kMassLoss || reason == conditions::NodeReason::kSilent;
}

// Returns the ID of the task that is kept, or "" if `standby` is no standby.
inline const std::string& KeptTaskOf(const Task& standby) {
  return conditions::NoteOf(standby, conditions::SlotNote::kStandbyFor);
}
// Whether the task was created as a standby, and has not taken over its slot.
inline bool WasStandby(const Task& task) { return task.extras && !KeptTaskOf(task).empty(); }
inline bool IsStandby(const Task& task) {
  return task.desired_state <= pb::RUNNING && WasStandby(task);
}
inline bool IsStandby(const pb::Task& task) {
  return task.desired_state() <= pb::RUNNING &&
         !conditions::NoteOf(task.annotations(), conditions::SlotNote::kStandbyFor).empty();
}

}  // namespace swarm::slots
