#include "move.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "automation/successor.h"
#include "automation/update_state.h"
#include "conditions/task_status.h"
#include "slots/standbys.h"
#include "swarm/times.h"

namespace swarm::rebalancer {
namespace {

// The scheduler decides at once, so a task that is still unassigned after this time was refused.
constexpr Duration kAssignmentTimeout = std::chrono::seconds(30);
// An abandoned move ends only after its slot has had a single task for this long, because a restart
// may be in progress.
constexpr Duration kTidyUpTime = std::chrono::seconds(10);

bool IsWanted(const TaskPtr& task) { return task && task->desired_state <= pb::RUNNING; }
bool IsLive(const TaskPtr& task) { return IsWanted(task) && !IsTerminal(task->status.state); }

// Returns a higher number for a task that the slot should rather keep: first a task that should
// run, then the task with the more advanced state.
int KeepPriority(const Task& task) {
  if (IsTerminal(task.status.state)) return -1;
  return (task.desired_state == pb::RUNNING ? 1000 : 0) + static_cast<int>(task.status.state);
}

std::vector<TaskPtr> WantedIn(const View& view, const Move::Tasks& tasks) {
  std::vector<TaskPtr> out;
  (void)view.FindTasks(By::Slot(tasks.service_id, tasks.slot), [&out](const TaskPtr& task) {
    if (IsWanted(task) && !slots::IsStandby(*task)) out.push_back(task);
    return true;
  });
  return out;
}

// Returns `last` if it equals `wanted`, so that tasks share one copy. Otherwise copies `wanted`.
template <class T>
std::shared_ptr<const T> ShareIfEqual(const T& wanted, const std::shared_ptr<const T>& last) {
  if (last && google::protobuf::util::MessageDifferencer::Equals(wanted, *last)) return last;
  return std::make_shared<const T>(wanted);
}

}  // namespace

Result<bool> Step::Take(Transaction& tx) const {
  if (!if_task.empty()) {
    const TaskPtr task = tx.GetTask(if_task);
    if (!IsLive(task) || task->status.state < if_state) return false;
  }
  for (const Raise& raise : raises) {
    const TaskPtr task = tx.GetTask(raise.task_id);
    if (!task || task->desired_state >= raise.desired) continue;
    auto changed = std::make_shared<Task>(*task);
    changed->desired_state = raise.desired;
    SWARM_RETURN_IF_ERROR(tx.UpdateTask(std::move(changed)));
  }
  if (const auto service =
          reconcile_service_id.empty() ? nullptr : tx.Get<pb::Service>(reconcile_service_id)) {
    // Write the service unchanged: the new version alone makes the orchestrator reconcile it.
    SWARM_RETURN_IF_ERROR(tx.Update(std::make_shared<pb::Service>(*service)));
  }
  return true;
}

Move::Move(Tasks tasks, Pace pace, SteadyTime now, Duration patience)
    : tasks_(std::move(tasks)),
      pace_(pace),
      begun_(now),
      patience_(patience),
      phase_end_(now + patience) {}

Step Move::Next(const View& view, WallTime wall, SteadyTime now) {
  phase_after_step_ = phase_;
  switch (phase_) {
    case Phase::kArriving:
      return Arrive(view, wall, now);
    case Phase::kStopping:
      return Stop(view, now);
    case Phase::kWatching:
      return Watch(view, now);
    case Phase::kGivenUp:
      return TidyUp(view, now);
    case Phase::kOver:
      break;
  }
  return {};
}

void Move::OnStepWritten(bool applied, SteadyTime now) {
  if (!applied || phase_after_step_ == phase_) return;
  phase_ = phase_after_step_;
  phase_end_ = now + (phase_ == Phase::kStopping ? pace_.stop : patience_);
}

void Move::GiveUp(SteadyTime now, bool failed) {
  phase_ = phase_after_step_ = Phase::kGivenUp;
  phase_end_ = now + kTidyUpTime;
  failed_ = failed;
}

Step Move::Arrive(const View& view, WallTime wall, SteadyTime now) {
  const TaskPtr old = view.GetTask(tasks_.old_id);
  const TaskPtr next = view.GetTask(tasks_.new_id);
  const auto service = view.Get<pb::Service>(tasks_.service_id);
  if (!service || automation::UpdateStateOf(*service, wall) != automation::UpdateState::kNone) {
    // Nothing to clean up: the orchestrator reconciles every slot of a service that changes.
    phase_ = Phase::kOver;
    return {};
  }
  const bool refused =
      next && next->status.state < pb::ASSIGNED && now - begun_ >= kAssignmentTimeout;
  const bool failed = !IsLive(next) || refused || now >= phase_end_;
  if (failed || !IsLive(old) || old->status.state != pb::RUNNING) {
    GiveUp(now, failed);
    return TidyUp(view, now);
  }
  const pb::TaskState enough = pace_.start_first ? pb::RUNNING : pb::READY;
  // Also wait until the new task listens on the port to which its domain leads. Until then only the
  // old task can serve.
  if (next->status.state < enough ||
      conditions::AwaitsPort(next->status.state, next->status.message))
    return {};
  phase_after_step_ = pace_.start_first ? Phase::kWatching : Phase::kStopping;
  Step step;
  step.raises.push_back({tasks_.old_id, pb::SHUTDOWN});
  step.if_task = tasks_.new_id;
  step.if_state = enough;
  return step;
}

Step Move::Stop(const View& view, SteadyTime now) {
  const TaskPtr old = view.GetTask(tasks_.old_id);
  const auto node = old ? view.Get<pb::Node>(old->node_id) : nullptr;
  const bool stops = old && !IsTerminal(old->status.state) && node &&
                     node->status().state() != pb::NodeStatus::DOWN;
  if (stops && now < phase_end_) return {};
  phase_after_step_ = Phase::kWatching;
  Step step;
  step.raises.push_back({tasks_.new_id, pb::RUNNING});
  return step;
}

// Watches the new task after it has taken over. The orchestrator owns the slot again, but the
// service's next move waits until the new task has run for a while.
Step Move::Watch(const View& view, SteadyTime now) {
  const TaskPtr next = view.GetTask(tasks_.new_id);
  if (!IsWanted(next) && WantedIn(view, tasks_).empty()) return Refill();
  if (!IsLive(next) || now >= phase_end_) {
    failed_ = !new_task_runs_ || (next && next->status.state > pb::SHUTDOWN);
    phase_ = Phase::kOver;
  } else if (!new_task_runs_ && next->status.state == pb::RUNNING) {
    new_task_runs_ = true;
    phase_end_ = now + pace_.watch;
  }
  return {};
}

// Makes the orchestrator refill an empty slot. While both tasks ran, the orchestrator may have
// stopped the new task as surplus, while this move stopped the old task.
Step Move::Refill() {
  phase_after_step_ = Phase::kOver;
  Step step;
  step.reconcile_service_id = tasks_.service_id;
  return step;
}

Step Move::TidyUp(const View& view, SteadyTime now) {
  const std::vector<TaskPtr> wanted = WantedIn(view, tasks_);
  if (wanted.empty()) return Refill();
  const auto best = std::max_element(
      wanted.begin(), wanted.end(),
      [](const TaskPtr& a, const TaskPtr& b) { return KeepPriority(*a) < KeepPriority(*b); });
  Step step;
  for (const TaskPtr& task : wanted) {
    if (task == *best) continue;
    // A task that never ran is removed, because it is of no interest in the history.
    const bool ran = task->status.state >= pb::RUNNING;
    step.raises.push_back({task->id, ran ? pb::SHUTDOWN : pb::REMOVE});
  }
  // The new task was created to wait for the old task. If the old task is gone, start the new task.
  const bool alone = wanted.size() == 1 && wanted[0]->id == tasks_.new_id;
  if (alone && IsLive(wanted[0]) && wanted[0]->desired_state < pb::RUNNING) {
    step.raises.push_back({tasks_.new_id, pb::RUNNING});
  }
  if (!step.raises.empty()) {
    phase_end_ = now + kTidyUpTime;
  } else if (now >= phase_end_) {
    phase_ = Phase::kOver;
  }
  return step;
}

std::shared_ptr<Task> Successor(const pb::Service& service, const Task& old, std::string id,
                                std::string node_id, bool start_first, WallTime now) {
  auto task = automation::SuccessorOf(old, std::move(id), now);
  task->spec = ShareIfEqual(service.spec().task(), old.spec);
  task->has_spec_version = service.has_spec_version();
  task->spec_version = service.spec_version().index();
  task->node_id = std::move(node_id);
  task->service_annotations = ShareIfEqual(service.spec().annotations(), old.service_annotations);
  task->desired_state = start_first ? pb::RUNNING : pb::READY;
  return task;
}

}  // namespace swarm::rebalancer
