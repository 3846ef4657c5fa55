#include "tally.h"

#include <compare>
#include <tuple>

#include "constraint/completion.h"

namespace swarm::webview {
namespace {

enum class Phase : unsigned char { kWaiting, kRunning, kOver };

Phase PhaseOf(const Task& task) {
  if (task.desired_state > pb::COMPLETE || task.status.state > pb::RUNNING) return Phase::kOver;
  return task.status.state == pb::RUNNING ? Phase::kRunning : Phase::kWaiting;
}

template <class Key>
void CountIn(std::map<Key, std::size_t>& counts, Key key, bool add) {
  std::size_t& count = counts[key];
  add ? ++count : --count;
  if (count == 0) counts.erase(key);
}

template <class Order>
void CountIn(std::set<TaskPtr, Order>& tasks, const TaskPtr& task, bool add) {
  if (add) {
    tasks.insert(task);
  } else {
    tasks.erase(task);
  }
}

}  // namespace

void Share::Count(const Task& task, bool add) {
  const Phase phase = PhaseOf(task);
  if (phase == Phase::kOver) return;
  std::size_t& count = phase == Phase::kRunning ? running : waiting;
  add ? ++count : --count;
}

bool NewestFirst::operator()(const TaskPtr& a, const TaskPtr& b) const {
  const auto order = TaskTimestamp(*b) <=> TaskTimestamp(*a);
  return std::is_neq(order) ? std::is_lt(order) : a->id < b->id;
}

bool ListOrder::operator()(const TaskPtr& a, const TaskPtr& b) const {
  const Phase phase = PhaseOf(*a);
  if (phase != PhaseOf(*b)) return phase < PhaseOf(*b);
  if (phase == Phase::kOver) return NewestFirst()(a, b);
  return std::tie(a->slot, a->id) < std::tie(b->slot, b->id);
}

std::uint64_t IterationOf(const Task& task) { return task.extras ? task.extras->job_iteration : 0; }

bool HasFailed(const Task& task) {
  if (task.status.state != pb::COMPLETE) {
    return task.status.state == pb::FAILED || task.status.state == pb::REJECTED;
  }
  if (task.service_annotations && constraint::MayComplete(*task.service_annotations)) return false;
  const bool of_job = task.extras && task.extras->has_job_iteration;
  return !of_job &&
         (!task.spec->has_restart() || task.spec->restart().condition() == pb::RestartPolicy::ANY);
}

void Tally::Begin(const View& view) {
  *this = Tally();
  (void)view.FindTasks(By::All(), [this](const TaskPtr& task) {
    Count(task, true);
    return true;
  });
}

void Tally::Apply(const Commit& commit) {
  for (const Event& event : commit.events) {
    if (event.table != Table::kTask) continue;
    const bool removed = event.change == Change::kRemove;
    if (const TaskPtr& before = removed ? event.task : event.old_task) Count(before, false);
    if (!removed) Count(event.task, true);
  }
}

const ServiceTasks& Tally::OfService(const std::string& id) const {
  const auto found = services_.find(id);
  return found == services_.end() ? none_ : found->second;
}

Share Tally::OfNode(const std::string& id) const {
  const auto found = nodes_.find(id);
  return found == nodes_.end() ? Share() : found->second;
}

void Tally::Count(const TaskPtr& task, bool add) {
  const Phase phase = PhaseOf(*task);
  if (!task->node_id.empty() && phase != Phase::kOver) {
    Share& share = nodes_[task->node_id];
    share.Count(*task, add);
    if (share.running + share.waiting == 0) nodes_.erase(task->node_id);
  }
  ServiceTasks& tasks = services_[task->service_id];
  const pb::TaskState state = task->status.state;
  tasks.Count(*task, add);
  CountIn(tasks.all, task, add);
  CountIn(tasks.states, state, add);
  if (HasFailed(*task)) {
    if (task->desired_state != pb::REMOVE) CountIn(tasks.failed, task, add);
  } else if (state == pb::COMPLETE) {
    CountIn(tasks.completed, IterationOf(*task), add);
  } else if (phase == Phase::kWaiting && state == pb::PENDING && !task->status.err.empty()) {
    CountIn(tasks.unplaced, task, add);
  }
  if (tasks.all.empty()) services_.erase(task->service_id);
}

}  // namespace swarm::webview
