// How an agent tells the managers that its machine shuts down.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <string_view>

#include "reasons/reasons.h"
#include "swarm/task.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::reasons {

// An engine label that is set from the beginning of the shutdown until the node's next start.
inline constexpr std::string_view kShuttingDownLabel = "swarm.shutting-down";

inline bool IsShuttingDown(const pb::NodeDescription& node) {
  return node.engine().labels().contains(std::string(kShuttingDownLabel));
}

// Whether the task stopped because its node shut down. It has then neither failed nor completed,
// whatever its exit code is.
inline bool EndedWithNode(const Task& task) {
  return task.status.state == pb::SHUTDOWN &&
         ReasonOfMessage(task.status.message) == TaskReason::kNodeShutDown;
}

}  // namespace swarm::reasons
