// Which of a node's executors has a task. It is chosen once and stored with the task, so that a
// change of the node's default leaves tasks where they are.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "swarm/executor.h"

namespace swarm::agent {

// By name; the first is the default.
using Executors = std::vector<std::pair<std::string, Executor*>>;

// Stands for the executor of a task that has ended because that executor was not configured.
inline constexpr std::string_view kLostExecutor = "(lost)";

// For a new task. The node may lack the executor that is returned.
std::string ChooseExecutor(const Executors& executors, const pb::Task& task);
// The same for a task that an older agent has stored without its executor.
std::string InferExecutor(const Executors& executors, const pb::Task& task,
                          const pb::TaskStatus& status);
bool HasExecutor(const Executors& executors, std::string_view name);
// `state`: the task's, for the error.
Result<Executor*> FindExecutor(const Executors& executors, const std::string& name,
                               pb::TaskState state);

// Bytes to append to a serialised task. They make it a task with one more label, so older agents
// can still read the file.
std::string EncodeTaskLabel(std::string_view key, const std::string& value);
// Removes that label from a stored task and from its bytes, and returns it; "" if there is none.
std::string TakeTaskLabel(std::string_view key, pb::Task* task, std::string* bytes);

}  // namespace swarm::agent
