#include "task_counts/running_tasks.h"

#include <algorithm>
#include <utility>

namespace swarm::task_counts {
namespace {

bool Runs(const Task& task) { return task.status.state == pb::RUNNING && !task.service_id.empty(); }

bool RunsAsBefore(const Task& task, const Task& before) {
  return Runs(task) && Runs(before) && task.node_id == before.node_id &&
         task.service_id == before.service_id;
}

bool IsDown(const pb::Node& node) { return node.status().state() == pb::NodeStatus::DOWN; }

}  // namespace

void RunningTasks::Begin(const View& view) {
  nodes_.clear();
  services_.clear();
  (void)view.ForEach<pb::Node>(
      By::All(), [this](const pb::Node& node) { SetNodeUp(node.id(), !IsDown(node)); });
  (void)view.FindTasks(By::All(), [this](const TaskPtr& task) {
    Count(*task, 1);
    return true;
  });
}

void RunningTasks::Apply(const Event& event) {
  const bool removed = event.change == Change::kRemove;
  if (event.table == Table::kNode) {
    const auto& node = *event.As<pb::Node>();
    SetNodeUp(node.id(), !removed && !IsDown(node));
  } else if (event.table == Table::kTask) {
    if (event.old_task && !removed) {
      if (RunsAsBefore(*event.task, *event.old_task)) return;
      Count(*event.old_task, -1);
    }
    Count(*event.task, removed ? -1 : 1);
  }
}

std::uint64_t RunningTasks::OfService(const std::string& id) const {
  const auto found = services_.find(id);
  return found == services_.end() ? 0 : static_cast<std::uint64_t>(found->second.on_nodes_up);
}

std::uint64_t RunningTasks::OnNode(const std::string& id) const {
  return IsUp(id) ? static_cast<std::uint64_t>(nodes_.at(id).tasks) : 0;
}

std::uint64_t RunningTasks::OfServiceOnNode(const std::string& service_id,
                                            const std::string& node_id) const {
  const auto service = services_.find(service_id);
  const auto node = nodes_.find(node_id);
  if (service == services_.end() || node == nodes_.end()) return 0;
  for (const auto& [owner, tasks] : node->second.services) {
    if (owner == &service->second) return static_cast<std::uint64_t>(tasks);
  }
  return 0;
}

bool RunningTasks::SharesANode(const std::string& service_id) const {
  const auto found = services_.find(service_id);
  return found != services_.end() && found->second.anywhere > found->second.nodes;
}

bool RunningTasks::IsUp(const std::string& node_id) const {
  const auto found = nodes_.find(node_id);
  return found != nodes_.end() && found->second.up;
}

void RunningTasks::Count(const Task& task, std::int64_t change) {
  if (!Runs(task)) return;
  ServiceCounts& service = services_[task.service_id];
  NodeCounts& node = nodes_[task.node_id];
  auto share = std::ranges::lower_bound(node.services, &service, {},
                                        [](const auto& entry) { return entry.first; });
  if (share == node.services.end() || share->first != &service) {
    share = node.services.emplace(share, &service, 0);
    ++service.nodes;
  }
  share->second += change;
  node.tasks += change;
  service.anywhere += change;
  if (node.up) service.on_nodes_up += change;
  if (share->second == 0) {
    node.services.erase(share);
    --service.nodes;
  }
  if (service.anywhere == 0) services_.erase(task.service_id);
  if (node.tasks == 0 && !node.up) nodes_.erase(task.node_id);
}

void RunningTasks::SetNodeUp(const std::string& node_id, bool up) {
  NodeCounts& node = nodes_[node_id];
  if (std::exchange(node.up, up) != up) {
    for (const auto& [service, tasks] : node.services) service->on_nodes_up += up ? tasks : -tasks;
  }
  if (node.tasks == 0 && !up) nodes_.erase(node_id);
}

}  // namespace swarm::task_counts
