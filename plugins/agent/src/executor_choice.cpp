#include "executor_choice.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>

#include "constraint/needs.h"
#include "model/options.h"

namespace swarm::agent {
namespace {

std::string NamedExecutor(const pb::Task& task) {
  return constraint::ExecutorNeed(task.spec(), &task.service_annotations()).name();
}

// Returns the executor of older releases that reports container IDs of this form, or "".
std::string ExecutorByContainerId(const pb::Task& task, const std::string& id) {
  constexpr std::size_t kDockerIdLength = 64;
  if (id == task.id()) return "process";
  const bool hex = id.find_first_not_of("0123456789abcdef") == std::string::npos;
  return hex && id.size() == kDockerIdLength ? "docker" : "";
}

}  // namespace

std::string ChooseExecutor(const Executors& executors, const pb::Task& task) {
  const std::string named = NamedExecutor(task);
  return named.empty() && !executors.empty() ? executors.front().first : named;
}

std::string InferExecutor(const Executors& executors, const pb::Task& task,
                          const pb::TaskStatus& status) {
  std::string default_executor = ChooseExecutor(executors, task);
  if (!NamedExecutor(task).empty()) return default_executor;
  // If the default executor is none of these three, its container IDs have no known form. Assume
  // that it started the task.
  if (default_executor != "process" && default_executor != "docker" && default_executor != "oci")
    return default_executor;
  const std::string starter = ExecutorByContainerId(task, status.container().container_id());
  return starter.empty() ? default_executor : starter;
}

bool HasExecutor(const Executors& executors, std::string_view name) {
  return std::ranges::any_of(executors, [name](const auto& one) { return one.first == name; });
}

Result<Executor*> FindExecutor(const Executors& executors, const std::string& name,
                               pb::TaskState state) {
  std::string all;
  for (const auto& [known, executor] : executors) {
    if (known == name) return executor;
    all += (all.empty() ? "" : ", ") + known;
  }
  if (state > pb::ASSIGNED) {
    return Status(
        Code::kNotFound,
        "the executor \"" + name + "\" has this task, but this node now has only: " + all +
            ". The task may still run; to stop it, add that executor to plugins.executor again");
  }
  return Status(Code::kNotFound,
                fmt::format("this node has no executor \"{}\" (label {}), only: {}", name,
                            option::kExecutor.key, all));
}

}  // namespace swarm::agent
