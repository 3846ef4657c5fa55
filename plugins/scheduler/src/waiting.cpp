#include "waiting.h"

#include <utility>

#include "base/strings.h"

namespace swarm::scheduler {
namespace {

GroupKey KeyOf(const Task& task) {
  return {task.service_id, task.has_spec_version ? std::to_string(task.spec_version) : task.id};
}

}  // namespace

bool WaitingGroups::Add(const TaskPtr& task, constraint::Affinity affinity) {
  GroupKey key = KeyOf(*task);
  if (!affinity.empty()) {
    key.second += (affinity.required ? "!" : "?") + base::Join(affinity.nodes, ",") +
                  affinity.reason + "-" + base::Join(affinity.reserved, ",");
  }
  const auto known = with_affinity_.find(task->id);
  if (known == with_affinity_.end() ? !affinity.empty() : known->second != key) Remove(*task);
  if (!affinity.empty()) with_affinity_[task->id] = key;
  Group& group = services_[key.first][key];
  group.affinity = std::move(affinity);
  if (!group.tasks.insert_or_assign(task->id, task).second) return false;
  group.unexplained.push_back(task->id);
  MakeDue(key, group);
  return true;
}

TaskPtr WaitingGroups::TakeFirst(Group& group) {
  TaskPtr task = std::move(group.tasks.extract(group.tasks.begin()).mapped());
  with_affinity_.erase(task->id);
  return task;
}

void WaitingGroups::Remove(const Task& task) {
  const auto known = with_affinity_.extract(task.id);
  const GroupKey key = known ? known.mapped() : KeyOf(task);
  Group* group = Find(key);
  if (group == nullptr) return;
  group->tasks.erase(task.id);
  DropIfEmpty(key);
}

Group* WaitingGroups::GroupOf(const Task& task) {
  const auto known = with_affinity_.find(task.id);
  Group* group = Find(known != with_affinity_.end() ? known->second : KeyOf(task));
  return group && group->tasks.contains(task.id) ? group : nullptr;
}

void WaitingGroups::RemoveService(const std::string& service_id) {
  const auto service = services_.extract(service_id);
  if (!service) return;
  for (const auto& [key, group] : service.mapped()) {
    for (const auto& [id, task] : group.tasks) with_affinity_.erase(id);
  }
}

std::vector<TaskPtr> WaitingGroups::TasksWithAffinity() {
  std::vector<TaskPtr> out;
  for (const auto& [id, key] : with_affinity_) out.push_back(Find(key)->tasks.at(id));
  return out;
}

void WaitingGroups::MakeDue(const GroupKey& key, Group& group) {
  if (!std::exchange(group.due, true)) fresh_.push_back(key);
}

void WaitingGroups::ServeDue(std::size_t most_work,
                             Function<Served(Group& group, std::size_t most_work)> serve) {
  for (GroupKey& key : std::exchange(fresh_, {})) {
    if (const Group* group = Find(key)) due_.Push(std::move(key), group->tasks.size());
  }
  for (std::size_t work = 0; work < most_work;) {
    const auto turn = due_.Pop();
    if (!turn) return;
    Group* group = Find(turn->item);
    if (!group || !std::exchange(group->due, false)) continue;
    const Served served = serve(*group, most_work - work);
    due_.Charge(*turn, served.work);
    work += served.work;
    if (served.unfinished) MakeDue(turn->item, *group);
    DropIfEmpty(turn->item);
  }
}

Group* WaitingGroups::Find(const GroupKey& key) {
  const auto service = services_.find(key.first);
  if (service == services_.end()) return nullptr;
  const auto group = service->second.find(key);
  return group == service->second.end() ? nullptr : &group->second;
}

void WaitingGroups::DropIfEmpty(const GroupKey& key) {
  const Group* group = Find(key);
  if (group == nullptr || !group->tasks.empty()) return;
  const auto service = services_.find(key.first);
  service->second.erase(key);
  if (service->second.empty()) services_.erase(service);
}

bool WaitingGroups::AnyStuck() const {
  for (const auto& [service_id, groups] : services_) {
    for (const auto& [key, group] : groups) {
      if (group.stuck) return true;
    }
  }
  return false;
}

void PreassignedTasks::Add(const TaskPtr& task) {
  by_node_[task->node_id].insert(task->id);
  added_.insert(task->id);
  if (!ClusterMountsOf(*task->spec).empty()) with_volumes_.insert(task->id);
}

void PreassignedTasks::Remove(const Task& task) {
  added_.erase(task.id);
  with_volumes_.erase(task.id);
  const auto node = by_node_.find(task.node_id);
  if (node == by_node_.end()) return;
  node->second.erase(task.id);
  if (node->second.empty()) by_node_.erase(node);
}

std::vector<std::string> PreassignedTasks::TakeDue(const std::vector<NodeTable::Changed>& changed,
                                                   bool volumes_changed, bool all) {
  std::set<std::string> due = std::exchange(added_, {});
  if (all) {
    for (const auto& [node, tasks] : by_node_) due.insert(tasks.begin(), tasks.end());
  }
  if (volumes_changed) due.insert(with_volumes_.begin(), with_volumes_.end());
  for (const NodeTable::Changed& node : changed) {
    const auto waiting = by_node_.find(node.id);
    if (waiting != by_node_.end()) due.insert(waiting->second.begin(), waiting->second.end());
  }
  return {due.begin(), due.end()};
}

}  // namespace swarm::scheduler
