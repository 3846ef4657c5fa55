// Executors that a node has, but that cannot run tasks at present.
// Threading: [any]; pure functions.
#pragma once

#include <optional>
#include <string_view>

#include "swarm/task.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::constraint {

// The engine label with which an executor tells its agent why it cannot run tasks.
inline constexpr std::string_view kUnavailableLabel = "swarm.unavailable";
// The agent passes that reason on to the managers in an engine label, whose key is this prefix
// followed by the executor's name.
inline constexpr std::string_view kUnavailablePrefix = "swarm.unavailable.";

// An unavailable executor. The views point into the node's description.
struct Outage {
  std::string_view executor;
  std::string_view reason;
};

bool HasOutage(const pb::NodeDescription& node);
// Returns why the executor is unavailable on the node, or nothing if the node reports no such
// outage. An empty `executor` stands for the node's default executor.
std::optional<Outage> OutageOf(const pb::NodeDescription& node, std::string_view executor);
void ClearOutages(pb::NodeDescription* node);

// Whether the task has not begun to start and cannot, because its executor on `node` is
// unavailable. Such a task is treated like a task on a node that is down.
bool IsStranded(const Task& task, const pb::Node& node);

}  // namespace swarm::constraint
