#include "restart_supervisor.h"

#include <algorithm>
#include <utility>

#include "base/task_times.h"
#include "conditions/faults.h"
#include "conditions/reboot.h"
#include "conditions/task_notes.h"
#include "conditions/task_status.h"
#include "constraint/availability.h"
#include "job_rules.h"
#include "model/service.h"
#include "slots/handover.h"
#include "slots/sidecars.h"
#include "slots/standbys.h"
#include "slots/stops.h"
#include "succession.h"
#include "swarm/batch.h"
#include "swarm/times.h"

namespace swarm::orchestrator {
namespace {

// With the default heartbeat period, a node has been silent at least this long when it is down.
constexpr Duration kLeastSilence = std::chrono::seconds(5);

// Ends a new task's waiting. The slot of a job may have completed meanwhile, because the task
// before it got there while it was being stopped.
Status Release(Transaction& tx, const std::string& task_id) {
  const TaskPtr task = tx.GetTask(task_id);
  if (!task) return Status::Ok();
  if (!IsOfJob(*task)) return RaiseDesired(tx, task_id, pb::RUNNING);
  const auto service = tx.Get<pb::Service>(task->service_id);
  const bool done = service && JudgeJobSlot(*service, TasksOfThisRun(tx, *service, *task)).complete;
  return RaiseDesired(tx, task_id, done ? pb::SHUTDOWN : pb::COMPLETE);
}

// Whether the task of a job needs no other one any more: it has completed just now, or a new run
// has begun, which makes tasks of its own.
bool IsSettled(const pb::Service& service, const Task& task) {
  return IsOfJob(task) && (task.status.state == pb::COMPLETE || !IsOfThisRun(service, task));
}

// Empty if it has none.
std::string StartedStandbyOf(const Task& kept, const Reader& reader) {
  std::string id;
  if (kept.slot == 0) return id;
  (void)reader.FindTasks(By::Slot(kept.service_id, kept.slot), [&](const TaskPtr& task) {
    if (slots::IsStandby(*task) && task->desired_state == pb::RUNNING &&
        slots::KeptTaskOf(*task) == kept.id)
      id = task->id;
    return id.empty();
  });
  return id;
}

}  // namespace

// One restart, planned on the loop and carried out in a transaction.
struct RestartSupervisor::Replacement {
  std::string old_id;
  std::string new_id;      // empty: not replaced
  std::string standby_id;  // takes the slot in place of a new task
  SlotKey slot;
  Duration delay{};
  TaskPtr wait_for;        // null: nobody
  bool counts = true;      // as an attempt of the restart policy
  bool old_stays = false;  // until a handover stops it
  bool is_last = false;    // the restart policy allows no task after it
  bool done = false;
  std::shared_ptr<Task> task;
};

void RestartSupervisor::Waiters::Remove(const std::string& awaited, const std::string& task_id) {
  const auto found = by_awaited_.find(awaited);
  found->second.erase(task_id);
  if (found->second.empty()) by_awaited_.erase(found);
}

std::set<std::string> RestartSupervisor::Waiters::Of(const std::string& awaited) const {
  const auto found = by_awaited_.find(awaited);
  return found == by_awaited_.end() ? std::set<std::string>() : found->second;
}

RestartSupervisor::RestartSupervisor(
    ComponentContext& context, PartsCache& parts, ServiceQueue& queue, TaskWrites& writes,
    Function<void(const std::string&, const std::string&)> restart_again,
    Function<void(const std::string&)> reconcile)
    : context_(context),
      parts_(parts),
      queue_(queue),
      writes_(writes),
      restart_again_(std::move(restart_again)),
      handovers_(context, writes,
                 {[this](const Task& next, const TaskPtr& old) {
                    StartLater(next.service_id, next.id, Duration::zero(), old);
                  },
                  [this](const Task& old) { restart_again_(old.service_id, old.id); },
                  std::move(reconcile)}) {}

Duration RestartSupervisor::DelayAfter(const Task& old_task) {
  // A job's task that did not fail was lost with its node; to wait would gain nothing.
  if (IsOfJob(old_task) && !HasFailed(old_task)) return Duration::zero();
  if (conditions::EndedInReboot(old_task)) return Duration::zero();
  return model::RestartOf(*old_task.spec).delay;
}

Duration RestartSupervisor::DelayAfterSilence(const Task& old_task) {
  return std::max(DelayAfter(old_task), kLeastSilence) - kLeastSilence;
}

bool RestartSupervisor::UsesAttempt(const Task& task) {
  return HasFailed(task) || task.status.state == pb::COMPLETE;
}

void RestartSupervisor::Restart(const ServicePtr& service, const ClusterPtr& cluster,
                                const std::vector<std::string>& task_ids, Function<void()> done) {
  auto plan = std::make_shared<std::vector<Replacement>>();
  const ViewPtr view = context_.Read();
  const Mode mode = ModeOf(*service);
  for (const std::string& id : task_ids) {
    const TaskPtr task = view->GetTask(id);
    if (!task || !IsWanted(*task)) continue;
    if (slots::IsStandby(*task) || IsKept(*task, *view)) continue;
    if (IsDraining(*task, *view) && PlanDrain(task, *view, *plan)) continue;
    const auto node = task->node_id.empty() ? nullptr : view->Get<pb::Node>(task->node_id);
    const bool down = node && node->status().state() == pb::NodeStatus::DOWN;
    const bool drained = node && node->spec().availability() == pb::NodeSpec::DRAIN;
    // Its replacement is the first start, which the restart policy has no say in.
    const bool stranded =
        (node && constraint::IsStranded(*task, *node)) || slots::MustFollowOwner(*task, *view);
    const Duration delay = drained || stranded ? Duration::zero() : DelayAfter(*task);
    if (const auto found = delayed_.find(id); found != delayed_.end()) {
      found->second.restart_after = true;
      // Nodes that fail together are noticed one by one, so a replacement may get one of them. Its
      // own replacement waits for a whole delay, and need not wait for the rest of this one too.
      if (!down || delay <= Duration::zero() || !OldTaskStopped(found->second)) continue;
    }
    Replacement next;
    next.old_id = id;
    next.slot = SlotOf(*task, mode);
    next.counts = UsesAttempt(*task);
    const bool again =
        IsJob(mode) ? MayRunAgain(*service, TasksOfThisRun(*view, *service, *task))
                    : (stranded || ShouldRestart(*task)) && !HasSuccessor(*view, *service, *task);
    if (again && !IsJob(mode)) next.standby_id = StartedStandbyOf(*task, *view);
    if (again && next.standby_id.empty()) {
      next.new_id = context_.NewId();
      const model::Restart policy = model::RestartOf(*task->spec);
      next.is_last = !IsJob(mode) && model::Of(*task).Value(option::kMayStartUnhealthy) &&
                     !policy.AllowsAnother(AttemptsBefore(*task, policy) + (next.counts ? 1 : 0));
      next.delay = down ? std::min(delay, DelayAfterSilence(*task)) : delay;
      if (!down && task->status.state <= pb::RUNNING) next.wait_for = task;
      const TaskPtr serving = slots::PredecessorOf(*task, *view);
      if (serving && !slots::StartsFirst(*service)) next.wait_for = serving;
    }
    plan->push_back(std::move(next));
  }
  if (plan->empty()) return done();

  auto replace = [service_id = service->id(), parts = parts_.For(service, cluster),
                  now = ToTaskTime(context_.Now())](Transaction& tx, Replacement& next) {
    const TaskPtr old = tx.GetTask(next.old_id);
    const auto current = tx.Get<pb::Service>(service_id);
    if (!old || !IsWanted(*old) || !current || IsSettled(*current, *old)) return Status::Ok();
    if (model::Of(*current).IsStopped()) return Status::Ok();
    if (!next.standby_id.empty()) return PromoteStandby(tx, next.standby_id);
    if (!next.old_stays) SWARM_RETURN_IF_ERROR(RaiseDesired(tx, next.old_id, pb::SHUTDOWN));
    if (!next.new_id.empty()) {
      next.task = RestartOf(*old, *parts, next.new_id, next.slot, true, now, tx);
      if (next.is_last)
        conditions::Set(conditions::SlotNote::kLastAttempt, "true", next.task.get());
      SWARM_RETURN_IF_ERROR(tx.CreateTask(next.task));
    }
    next.done = true;
    return Status::Ok();
  };
  queue_.Writes(service->id(), plan->size());
  writes_.Batch(service->id(), 2 * plan->size(), ForEach(plan, std::move(replace)),
                [this, plan, done = std::move(done)](Status status) mutable {
                  if (!status.ok()) {
                    context_.logger().Warn("cannot store a task restart",
                                           {{"error", status.ToString()}});
                  }
                  // A batch that failed half-way: what was not written is a task that does not
                  // exist.
                  for (const Replacement& next : *plan) {
                    if (!next.done || next.new_id.empty()) continue;
                    if (next.counts && !IsOfJob(*next.task)) Record(*next.task, context_.Now());
                    StartLater(next.task->service_id, next.new_id, next.delay, next.wait_for);
                  }
                  done();
                });
}

bool RestartSupervisor::PlanDrain(const TaskPtr& task, const View& view,
                                  std::vector<Replacement>& plan) {
  TaskPtr successor;
  TaskPtr newest = task;
  FindInSlot(view, task->service_id, SlotOf(*task), [&](const TaskPtr& other) {
    if (other->id != task->id && IsWanted(*other)) successor = other;
    if (newest->created_at < other->created_at) newest = other;
    return true;
  });
  if (successor) {
    // Otherwise the handover begins when the delay is over.
    if (!delayed_.contains(successor->id)) handovers_.Follow(successor->id, task);
    return true;
  }
  // Successors that have used up the slot's attempts are no reason to stop what works.
  const bool again = HasFailed(*newest) && model::RestartOf(*task->spec).max_attempts > 0;
  if (!again && !ShouldRestart(*task)) return false;
  Replacement& next = plan.emplace_back();
  next.old_id = task->id;
  next.new_id = context_.NewId();
  next.slot = SlotOf(*task);
  next.old_stays = true;
  next.counts = UsesAttempt(*newest);
  next.wait_for = task;
  if (HasFailed(*newest)) next.delay = model::kDefaultRestartDelay;
  return true;
}

bool RestartSupervisor::ShouldRestart(const Task& task) {
  if (slots::EndedBySignal(task)) return false;
  model::Restart policy = model::RestartOf(*task.spec);
  // A node tells being done from being stopped only if the task was made with the label.
  if (task.status.state == pb::COMPLETE && model::Of(task).Value(option::kMayComplete)) {
    const ServicePtr service = context_.Read()->Get<pb::Service>(task.service_id);
    policy.may_complete = service && model::Of(*service).Value(option::kMayComplete);
  }
  // The service's label counts, because adding it replaces no task.
  const bool has_exited =
      task.status.state == pb::FAILED && conditions::ExitOf(task.status.err).has_value();
  if (const ServicePtr service =
          has_exited ? context_.Read()->Get<pb::Service>(task.service_id) : nullptr)
    policy.runs_once = model::Service(service->spec(), *task.spec).restart().runs_once;
  return policy.Follows(task.status.state, has_exited) &&
         (!UsesAttempt(task) || policy.AllowsAnother(AttemptsBefore(task, policy)));
}

std::uint64_t RestartSupervisor::AttemptsBefore(const Task& task, const model::Restart& policy) {
  const auto service = history_.find(task.service_id);
  if (service == history_.end()) return 0;
  const auto found = service->second.find(SlotOf(task));
  if (found == service->second.end()) return 0;
  History& history = found->second;
  if (task.has_spec_version && task.spec_version != history.spec_version) return 0;
  if (policy.window == Duration::zero()) return history.total;
  const WallTime until = base::BoundedTime(TaskTimestamp(task));
  while (!history.times.empty() && !policy.Counts(until - history.times.front()))
    history.times.pop_front();
  return static_cast<std::uint64_t>(
      std::ranges::count_if(history.times, [until](WallTime time) { return time < until; }));
}

void RestartSupervisor::Record(const Task& replacement, WallTime when) {
  const model::Restart policy = model::RestartOf(*replacement.spec);
  if (policy.max_attempts == 0) return;
  History& history = history_[replacement.service_id][SlotOf(replacement)];
  if (replacement.has_spec_version && replacement.spec_version != history.spec_version) {
    history = {};
    history.spec_version = replacement.spec_version;
  }
  ++history.total;
  if (policy.window > Duration::zero()) history.times.push_back(when);
}

void RestartSupervisor::Forget(const Task& task) {
  if (const auto service = history_.find(task.service_id); service != history_.end())
    service->second.erase(SlotOf(task));
}

void RestartSupervisor::StartLater(const std::string& service_id, const std::string& task_id,
                                   Duration delay, const TaskPtr& old_task) {
  Delayed delayed;
  if (const auto before = TakeDelayed(task_id)) delayed.restart_after = before->restart_after;
  delayed.service_id = service_id;
  if (old_task) {
    delayed.old_task_id = old_task->id;
    delayed.old_node_id = old_task->node_id;
    delayed.until =
        context_.SteadyNow() + stop_timeout_.value_or(model::StopTimeoutOf(*old_task->spec));
  }
  delayed.timer = context_.loop().After(delay, [this, task_id] { DelayOver(task_id); });
  delayed_[task_id] = std::move(delayed);
}

bool RestartSupervisor::OldTaskStopped(const Delayed& delayed) const {
  if (delayed.old_task_id.empty()) return true;
  const ViewPtr view = context_.Read();
  const TaskPtr old = view->GetTask(delayed.old_task_id);
  if (!old || IsTerminal(old->status.state)) return true;
  // Not yet on a node when it was shut down: nobody runs it.
  if (old->status.state < pb::ASSIGNED) return true;
  const auto node = view->Get<pb::Node>(old->node_id);
  return !node || node->status().state() == pb::NodeStatus::DOWN ||
         constraint::IsStranded(*old, *node);
}

void RestartSupervisor::DelayOver(std::string task_id) {
  const auto found = delayed_.find(task_id);
  if (found == delayed_.end()) return;
  const ViewPtr view = context_.Read();
  const TaskPtr task = view->GetTask(task_id);
  if (const TaskPtr old = task ? HolderOfSlot(*task, *view) : nullptr) {
    const std::optional<Delayed> over = TakeDelayed(task_id);
    handovers_.Follow(task_id, old);
    if (over->restart_after) restart_again_(task->service_id, task_id);
    return;
  }
  Delayed& delayed = found->second;
  const Duration left = delayed.until - context_.SteadyNow();
  if (OldTaskStopped(delayed) || left <= Duration::zero()) return Promote(task_id);
  delayed.over = true;
  waiting_for_task_.Add(delayed.old_task_id, task_id);
  waiting_for_node_.Add(delayed.old_node_id, task_id);
  delayed.timer = context_.loop().After(left, [this, task_id] { Promote(task_id); });
}

std::optional<RestartSupervisor::Delayed> RestartSupervisor::TakeDelayed(
    const std::string& task_id) {
  auto found = delayed_.extract(task_id);
  if (found.empty()) return std::nullopt;
  if (found.mapped().over) {
    waiting_for_task_.Remove(found.mapped().old_task_id, task_id);
    waiting_for_node_.Remove(found.mapped().old_node_id, task_id);
  }
  return std::move(found.mapped());
}

void RestartSupervisor::Promote(std::string task_id) {
  const std::optional<Delayed> delayed = TakeDelayed(task_id);
  if (!delayed) return;
  auto done = [this, task_id, service_id = delayed->service_id,
               again = delayed->restart_after](const Status& status) {
    if (!status.ok()) {
      context_.logger().Warn("cannot start a task",
                             {{"task.id", task_id}, {"error", status.ToString()}});
    }
    if (again) restart_again_(service_id, task_id);
  };
  writes_.Batch(
      delayed->service_id, 1,
      [task_id](Transaction& tx) -> Result<bool> {
        SWARM_RETURN_IF_ERROR(Release(tx, task_id));
        return false;
      },
      [this, task_id, done = std::move(done)](const Status& status) mutable {
        if (status.ok()) return done(status);
        // The batch may have failed because of another task.
        context_.Update([task_id](Transaction& tx) { return Release(tx, task_id); },
                        std::move(done));
      });
}

void RestartSupervisor::OnTask(const Event& event) {
  const std::string& id = event.task->id;
  const bool gone = event.change == Change::kRemove;
  handovers_.OnTask(*event.task);
  if (!gone && !IsTerminal(event.task->status.state)) return;
  if (gone) (void)TakeDelayed(id);
  for (const std::string& task_id : waiting_for_task_.Of(id)) Promote(task_id);
}

void RestartSupervisor::OnNode(const Event& event) {
  const auto& node = *event.As<pb::Node>();
  handovers_.OnNode(node);
  const bool lost =
      event.change == Change::kRemove || node.status().state() == pb::NodeStatus::DOWN;
  if (!lost && !conditions::HasOutage(node.description())) return;
  for (const std::string& task_id : waiting_for_node_.Of(node.id())) {
    if (lost || OldTaskStopped(delayed_.at(task_id))) Promote(task_id);
  }
  if (lost) return;
  const ViewPtr view = context_.Read();
  (void)view->FindTasks(By::Node(node.id()), [&](const TaskPtr& task) {
    if (IsWanted(*task) && IsLost(*task, *view)) restart_again_(task->service_id, task->id);
    return true;
  });
}

}  // namespace swarm::orchestrator
