// If most nodes fall silent at once, the fault may be the leader's, and their tasks may still run.
// Such a task is kept until a *standby*, its replacement in waiting, has found a node.
// Threading: [any]; pure functions.
#pragma once

#include <string_view>

#include "swarm/task.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::constraint {

// The end of the status message of such a node. It is stored, so later releases must know it.
inline constexpr std::string_view kMassLossSuffix =
    "; most nodes fell silent at once, so its tasks are kept until other nodes can take them";
// The label of a standby. Its value is the ID of the task that is kept.
inline constexpr const char* kStandbyLabel = "swarm.standby-for";

inline bool IsInMassLoss(const pb::Node& node) {
  return node.status().state() == pb::NodeStatus::DOWN &&
         node.status().message().ends_with(kMassLossSuffix);
}

// A leader that knows no standbys starts them like other held tasks, and leaves the label.
inline bool IsStandby(const Task& task) {
  return task.desired_state == pb::READY && task.extras &&
         task.extras->annotations.labels().contains(kStandbyLabel);
}
inline bool IsStandby(const pb::Task& task) {
  return task.desired_state() == pb::READY && task.annotations().labels().contains(kStandbyLabel);
}

}  // namespace swarm::constraint
