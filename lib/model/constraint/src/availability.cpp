#include "constraint/availability.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "constraint/needs.h"
#include "swarm/placement.h"

namespace swarm::constraint {

bool HasOutage(const pb::NodeDescription& node) {
  const auto& labels = node.engine().labels();
  return std::any_of(labels.begin(), labels.end(),
                     [](const auto& label) { return label.first.starts_with(kUnavailablePrefix); });
}

std::optional<Outage> OutageOf(const pb::NodeDescription& node, std::string_view executor) {
  // Return early: the scheduler calls this for every task, and the lookups below allocate.
  if (!HasOutage(node)) return std::nullopt;
  const auto& labels = node.engine().labels();
  if (executor.empty()) {
    const auto listed = labels.find(std::string(kExecutorsLabel));
    if (listed == labels.end()) return std::nullopt;
    executor = std::string_view(listed->second).substr(0, listed->second.find(','));
  }
  const auto found = labels.find(std::string(kUnavailablePrefix).append(executor));
  if (found == labels.end()) return std::nullopt;
  return Outage{std::string_view(found->first).substr(kUnavailablePrefix.size()), found->second};
}

void ClearOutages(pb::NodeDescription* node) {
  if (!HasOutage(*node)) return;
  auto& labels = *node->mutable_engine()->mutable_labels();
  for (auto label = labels.begin(); label != labels.end();) {
    label = label->first.starts_with(kUnavailablePrefix) ? labels.erase(label) : std::next(label);
  }
}

bool IsStranded(const Task& task, const pb::Node& node) {
  if (task.status.state >= pb::STARTING || !HasOutage(node.description())) return false;
  // A global service with the restart condition `none` would not recreate the task. So such a task
  // does not count as stranded, and waits for its executor.
  const bool global = task.slot == 0 && !(task.extras && task.extras->has_job_iteration);
  const bool once =
      task.spec->has_restart() && task.spec->restart().condition() == pb::RestartPolicy::NONE;
  if (global && once) return false;
  const ExecutorNeed need(*task.spec, task.service_annotations.get());
  return OutageOf(node.description(), need.name()).has_value();
}

}  // namespace swarm::constraint
