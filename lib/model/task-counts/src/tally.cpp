#include "task_counts/tally.h"

#include <algorithm>
#include <compare>
#include <tuple>

#include "conditions/task_status.h"
#include "model/lifecycle.h"
#include "slots/stops.h"
#include "task_counts/verdict.h"

namespace swarm::task_counts {
namespace {

void AdjustCount(std::uint64_t& count, bool add) { add ? ++count : --count; }

template <class Map, class Key>
void AdjustCountIn(Map& counts, const Key& key, bool add) {
  const auto entry = counts.try_emplace(key).first;
  AdjustCount(entry->second, add);
  if (entry->second == 0) counts.erase(entry);
}

template <class Order>
void InsertOrErase(std::set<TaskPtr, Order>& tasks, const TaskPtr& task, bool add) {
  if (add) {
    tasks.insert(task);
  } else {
    tasks.erase(task);
  }
}

const std::string& ContainerOf(const Task& task) { return task.status.container->container_id; }

// Whether the ID of the task's container is not derived from the task's ID. Docker Engines choose
// the IDs of their containers, whereas our own executors use the task's ID.
bool HasForeignContainer(const Task& task) {
  return task.status.container && !ContainerOf(task).empty() &&
         !ContainerOf(task).ends_with(task.id);
}

void CountStatus(const Task& task, bool add, ServiceTasks* tasks) {
  const bool running = task.status.state == pb::RUNNING;
  const bool completed = task.status.state == pb::COMPLETE;
  const bool wanted =
      task.desired_state == pb::RUNNING || (task.desired_state == pb::COMPLETE && !completed);
  if (!running && !completed && !wanted) return;
  const auto entry = tasks->iterations.try_emplace(IterationOf(task)).first;
  if (running) AdjustCount(entry->second.running, add);
  if (completed) AdjustCount(entry->second.completed, add);
  if (wanted) AdjustCount(entry->second.wanted, add);
  if (entry->second == StatusCounts()) tasks->iterations.erase(entry);
}

void CountLive(const TaskPtr& task, bool add, ServiceTasks* tasks) {
  AdjustCount(tasks->live, add);
  if (task->slot == 0) AdjustCountIn(tasks->live_by_node, task->node_id, add);
  if (conditions::IsUnready(task->status.state, task->status.err))
    InsertOrErase(tasks->unready, task, add);
  if (conditions::AwaitsPort(task->status.state, task->status.message))
    AdjustCount(tasks->awaiting_port, add);
  if (IsWaiting(*task)) {
    AdjustCount(tasks->waiting, add);
    if (task->status.state == pb::PENDING && !task->status.err.empty())
      InsertOrErase(tasks->unplaced, task, add);
    return;
  }
  const auto entry = tasks->definitions.try_emplace(task->spec_version).first;
  if (!entry->second.example) entry->second.example = task;
  AdjustCount(entry->second.running, add);
  if (entry->second.running == 0) tasks->definitions.erase(entry);
}

void CountEnded(const TaskPtr& task, bool add, ServiceTasks* tasks) {
  if (task->desired_state == pb::REMOVE || slots::IsVacated(*task)) return;
  if (HasFailed(*task)) {
    InsertOrErase(tasks->failed, task, add);
  } else if (task->status.state == pb::COMPLETE && !IterationOf(*task)) {
    AdjustCountIn(tasks->completed_slots,
                  std::pair(task->slot, task->slot == 0 ? task->node_id : ""), add);
  } else if (task->desired_state == pb::SHUTDOWN && !IterationOf(*task) &&
             model::RestartOf(*task->spec).limited()) {
    InsertOrErase(tasks->stopped, task, add);
  }
}

}  // namespace

std::optional<std::uint64_t> IterationOf(const Task& task) {
  if (!task.extras || !task.extras->has_job_iteration) return std::nullopt;
  return task.extras->job_iteration;
}

bool NewestFirst::operator()(const TaskPtr& a, const TaskPtr& b) const {
  const auto order = TaskTimestamp(*b) <=> TaskTimestamp(*a);
  return std::is_neq(order) ? std::is_lt(order) : a->id < b->id;
}

bool NewestFirst::operator()(const TaskPtr& task, const TaskTime& time) const {
  return TaskTimestamp(*task) >= time;
}

StatusCounts ServiceTasks::Statuses(std::optional<std::uint64_t> iteration) const {
  StatusCounts out;
  for (const auto& [of, counts] : iterations) {
    if (iteration && of != iteration) continue;
    out.running += counts.running;
    out.completed += counts.completed;
    out.wanted += counts.wanted;
  }
  return out;
}

bool Tally::ByContainer::operator()(const TaskPtr& a, const TaskPtr& b) const {
  return std::tie(ContainerOf(*a), a->id) < std::tie(ContainerOf(*b), b->id);
}

bool Tally::ByContainer::operator()(const TaskPtr& task, std::string_view id) const {
  return ContainerOf(*task) < id;
}

void Tally::Begin(const View& view) {
  services_.clear();
  waiting_.clear();
  containers_.clear();
  running_.Begin(view);
  (void)view.FindTasks(By::All(), [this](const TaskPtr& task) {
    Count(task, true);
    return true;
  });
}

void Tally::Apply(const Event& event) {
  running_.Apply(event);
  if (event.table != Table::kTask) return;
  const bool removed = event.change == Change::kRemove;
  const TaskPtr& before = removed ? event.task : event.old_task;
  if (before) Count(before, false);
  if (!removed) Count(event.task, true);
  const bool left = before && (removed || before->service_id != event.task->service_id);
  if (left && OfService(before->service_id).all == 0) services_.erase(before->service_id);
}

const ServiceTasks& Tally::OfService(const std::string& id) const {
  const auto found = services_.find(id);
  return found == services_.end() ? none_ : found->second;
}

std::vector<std::string> Tally::Services() const {
  std::vector<std::string> ids;
  ids.reserve(services_.size());
  for (const auto& [id, tasks] : services_) ids.push_back(id);
  return ids;
}

std::uint64_t Tally::WaitingOnNode(const std::string& id) const {
  const auto found = waiting_.find(id);
  return found == waiting_.end() ? 0 : found->second;
}

std::vector<TaskPtr> Tally::WithContainer(std::string_view id_prefix, std::size_t most) const {
  std::vector<TaskPtr> found;
  for (auto task = containers_.lower_bound(id_prefix);
       task != containers_.end() && found.size() < most &&
       ContainerOf(**task).starts_with(id_prefix);
       ++task) {
    found.push_back(*task);
  }
  return found;
}

void Tally::Count(const TaskPtr& task, bool add) {
  if (HasForeignContainer(*task)) InsertOrErase(containers_, task, add);
  if (IsWaiting(*task) && !task->node_id.empty()) AdjustCountIn(waiting_, task->node_id, add);
  ServiceTasks& tasks = services_[task->service_id];
  AdjustCount(tasks.all, add);
  // Clamp the state, because another manager may have stored any number.
  const int state = std::clamp<int>(task->status.state, 0, pb::TaskState_MAX);
  AdjustCount(tasks.states.at(static_cast<std::size_t>(state / kTaskStateStep)), add);
  CountStatus(*task, add, &tasks);
  IsLive(*task) ? CountLive(task, add, &tasks) : CountEnded(task, add, &tasks);
}

}  // namespace swarm::task_counts
