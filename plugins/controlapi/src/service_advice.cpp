#include "service_advice.h"

#include <algorithm>

#include "base/task_times.h"
#include "conditions/reboot.h"
#include "conditions/task_status.h"
#include "kit/text.h"
#include "model/service.h"
#include "problem_listing.h"
#include "service/up_to_date.h"
#include "swarm/times.h"
#include "task_counts/tally.h"

namespace swarm::controlapi {
namespace {

constexpr int kTasksRead = 100;

By SlotOfTask(const Task& task) {
  return task.slot == 0 ? By::Node(task.node_id) : By::Slot(task.service_id, task.slot);
}

WallTime BoundedWallTime(const TaskTime& time) {
  google::protobuf::Timestamp stamp;
  stamp.set_seconds(time.seconds);
  stamp.set_nanos(time.nanos);
  return base::BoundedTime(stamp);
}

// Returns when the slot's current series of failures began. A task that lived for ten minutes, did
// not fail or is outdated interrupts a series.
WallTime BeginOfFailures(const Task& last, const pb::Service& service, const View& view) {
  if (!task_counts::HasFailed(last)) return BoundedWallTime(last.created_at);
  std::vector<TaskPtr> earlier;
  (void)view.FindTasks(SlotOfTask(last), [&](const TaskPtr& task) {
    if (task->service_id == last.service_id && !(task->created_at > last.created_at))
      earlier.push_back(task);
    return true;
  });
  std::ranges::sort(
      earlier, [](const TaskPtr& a, const TaskPtr& b) { return a->created_at > b->created_at; });
  WallTime since = BoundedWallTime(TaskTimestamp(last));
  for (const TaskPtr& task : earlier) {
    if (!task_counts::HasFailed(*task) || !services::IsUpToDate(service, *task, nullptr)) break;
    since = BoundedWallTime(TaskTimestamp(*task));
    if (since - std::chrono::minutes(10) > BoundedWallTime(task->created_at)) break;
  }
  return since;
}

// Returns another task of the slot that is serving now: a predecessor that was to be replaced, or a
// successor. May return null.
TaskPtr ServingInSlot(const Task& failed, const View& view) {
  TaskPtr found;
  (void)view.FindTasks(SlotOfTask(failed), [&](const TaskPtr& task) {
    const bool runs = task->service_id == failed.service_id && task->id != failed.id &&
                      task->status.state == pb::RUNNING && task->desired_state <= pb::RUNNING &&
                      task->status.err.empty() &&
                      !conditions::AwaitsPort(task->status.state, task->status.message);
    const auto node = runs ? view.Get<pb::Node>(task->node_id) : nullptr;
    if (node && node->status().state() != pb::NodeStatus::DOWN) found = task;
    return !found;
  });
  return found;
}

// Whether `task` has run clearly longer than `failed` did. Until then it may be about to fail too.
bool HasOutlived(const Task& task, const Task& failed, WallTime now) {
  const WallTime ended = BoundedWallTime(TaskTimestamp(failed));
  const Duration lifetime = ended - std::clamp(BoundedWallTime(failed.created_at),
                                               ended - std::chrono::minutes(10), ended);
  return BoundedWallTime(TaskTimestamp(task)) < now - kSettleTime - lifetime;
}

bool HasOpenPorts(const pb::Service& service, const View& view) {
  bool found = false;
  int read = 0;
  (void)view.FindTasks(By::Service(service.id()), [&](const TaskPtr& task) {
    found = task->status.state == pb::RUNNING && task->desired_state == pb::RUNNING &&
            !conditions::AwaitsPort(task->status.state, task->status.message);
    return !found && ++read < kTasksRead;
  });
  return found;
}

std::string NextCommand(const pb::Service& service, const Task& task, const Problem& problem) {
  const std::string& error = task.status.err;
  const pb::TaskState state = task.status.state;
  const std::string& name = problem.name;
  using conditions::DataObstacle;
  using conditions::TaskReason;
  const TaskReason reason = conditions::ReasonOfError(error);
  if (const auto wait = conditions::DataWaitOf(error); wait && state <= pb::STARTING) {
    // Suggest the command that the error quotes only if the data's node is drained or paused. The
    // remedies for other obstacles need a file, or give up the data.
    const bool inactive =
        wait->obstacle == DataObstacle::kNodeDrained || wait->obstacle == DataObstacle::kNodePaused;
    // Only the scheduler writes a pending task's error, but the node's name in it must be checked,
    // because the node has chosen it.
    const std::string quoted_command = inactive && state == pb::PENDING ? QuotedCommand(error) : "";
    const bool is_safe =
        kit::CheckName(quoted_command.substr(quoted_command.rfind(' ') + 1), "").ok() &&
        std::ranges::count(quoted_command, ' ') == 3;
    return is_safe ? quoted_command : "swarmctl volume ls --local";
  }
  const std::int64_t limit = task.spec->resources().limits().memory_bytes();
  if (state == pb::FAILED && reason == TaskReason::kOutOfMemory) {
    return limit <= 0 ? "swarmctl stats --nodes"
                      : "swarmctl service update " + name + " --memory-limit " +
                            std::to_string((limit >> 20) * 2) + "MiB";
  }
  if (state == pb::FAILED || state == pb::COMPLETE || reason == TaskReason::kUnhealthySinceStart)
    return "swarmctl service logs " + name + " --tail 20";
  // A task without an error may only be slow, so a rollback would be premature.
  if (state < pb::RUNNING && error.empty()) {
    return state == pb::STARTING ? "swarmctl service logs " + name + " --tail 20"
                                 : "swarmctl service ps " + name;
  }
  const auto update = service.update_status().state();
  if (update == pb::UpdateStatus::UPDATING || update == pb::UpdateStatus::PAUSED)
    return RollbackCommand(problem);
  if (state == pb::PENDING) return "swarmctl node ls";
  return "swarmctl service inspect " + name;
}

}  // namespace

std::string RollbackCommand(const Problem& of_service) {
  // Use the stack's name only if it is a prefix of the service's name, because only the service's
  // name is known to be safe in a shell.
  return !of_service.stack.empty() && of_service.name.starts_with(of_service.stack + "_")
             ? "swarmctl stack rollback " + of_service.stack
             : "swarmctl service rollback " + of_service.name;
}

void AddAdvice(const task_counts::Verdict& verdict, const Task& task, const View& view,
               WallTime now, Problem* problem) {
  const pb::Service& service = *verdict.service;
  // A running task does not prove that the service serves: the only task of a crash loop runs now
  // and then, and a task with a closed port runs too.
  const bool closed = conditions::AwaitsPort(task.status.state, task.status.message);
  const TaskPtr serving = ServingInSlot(task, view);
  const bool serves = serving || verdict.counts.outdated > 0 ||
                      (verdict.counts.running > 0 && verdict.counts.wanted > 1 &&
                       (!closed || HasOpenPorts(service, view)));
  problem->severity =
      serves || model::Of(service).IsJob() ? Severity::kDegraded : Severity::kOutage;
  problem->since = BeginOfFailures(task, service, view);
  problem->command = NextCommand(service, task, *problem);
  // The task may only be slow to start, and other tasks serve meanwhile.
  if (closed && serves && task.status.err.empty()) {
    problem->severity = Severity::kWarning;
    problem->command = "swarmctl service logs " + problem->name + " --tail 20";
  }
  if (verdict.counts.missing == 0 && verdict.counts.waiting == 0 && verdict.counts.outdated == 0 &&
      task_counts::HasFailed(task) && serving && HasOutlived(*serving, task, now)) {
    problem->severity = Severity::kWarning;
    if (!problem->detail.empty()) problem->detail += "; ";
    problem->detail += "it runs again now, and this warning clears if it keeps running";
    problem->command = "swarmctl service ps --all " + problem->name;
  }
  if (const auto node = view.Get<pb::Node>(task.node_id);
      node && node->status().state() == pb::NodeStatus::DOWN)
    problem->since = std::max(problem->since, base::BoundedTime(node->meta().updated_at()));
}

TaskPtr StuckTaskOf(const pb::Service& service, const View& view, WallTime now) {
  TaskPtr found;
  int read = 0;
  (void)view.FindTasks(By::Service(service.id()), [&](const TaskPtr& task) {
    const auto& status = task->status;
    const bool waits = (status.state <= pb::STARTING && !status.err.empty()) ||
                       conditions::AwaitsPort(status.state, status.message);
    if (waits && task->desired_state <= pb::COMPLETE &&
        BoundedWallTime(TaskTimestamp(*task)) < now - kSettleTime)
      found = task;
    return !found && ++read < kTasksRead;
  });
  return found;
}

std::optional<Downtime> DowntimeOf(const task_counts::Verdict& verdict, const View& view) {
  if (!IsDown(verdict)) return std::nullopt;
  Downtime out;
  TaskPtr last_ended;
  WallTime last_failure;
  int read = 0;
  (void)view.FindTasks(By::Service(verdict.service->id()), [&](const TaskPtr& task) {
    const pb::TaskState state = task->status.state;
    if (IsTerminal(state) && (!last_ended || TaskTimestamp(*task) > TaskTimestamp(*last_ended)))
      last_ended = task;
    if (task_counts::HasFailed(*task) || conditions::EndedInReboot(*task))
      last_failure = std::max(last_failure, BoundedWallTime(TaskTimestamp(*task)));
    if (task_counts::IsWaiting(*task) && (!out.next || state > out.next->status.state))
      out.next = task;
    const TaskTime changed = state >= pb::STARTING ? TaskTimestamp(*task) : task->created_at;
    out.since = std::max(out.since, BoundedWallTime(changed));
    return ++read < kTasksRead;
  });
  if (!out.next) return std::nullopt;
  const bool is_expected =
      last_ended ? last_ended->status.state == pb::COMPLETE && !task_counts::HasFailed(*last_ended)
                 : out.next->status.state < pb::STARTING;
  out.is_unplanned = last_ended && last_failure >= out.since - std::chrono::minutes(1);
  return is_expected ? std::nullopt : std::optional(out);
}

}  // namespace swarm::controlapi
