// Chooses which of a node's executors runs a task. The choice is made once and stored with the
// task, so that a change of the node's default does not move tasks.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "swarm/executor.h"

namespace swarm::agent {

// The executors with their names. The first is the default.
using Executors = std::vector<std::pair<std::string, Executor*>>;

// Stored in place of the executor's name once a task has ended because the node lacks its executor.
inline constexpr std::string_view kLostExecutor = "(lost)";

// Returns the executor's name for a new task. The node may lack that executor.
std::string ChooseExecutor(const Executors& executors, const pb::Task& task);
// Returns the executor's name for a task that an older agent has stored without that name.
std::string InferExecutor(const Executors& executors, const pb::Task& task,
                          const pb::TaskStatus& status);
bool HasExecutor(const Executors& executors, std::string_view name);
// `state` is the task's state, and is used only for the error.
Result<Executor*> FindExecutor(const Executors& executors, const std::string& name,
                               pb::TaskState state);

}  // namespace swarm::agent
