#include "rollout/start.h"

#include <algorithm>

#include "conditions/task_status.h"
#include "model/service.h"

namespace swarm::rollout {
namespace {

bool HasStarted(const TaskStatusValue& status) {
  if (status.state == pb::RUNNING || status.state == pb::COMPLETE) return true;
  // A task stays in STARTING until its health check passes.
  if (status.state == pb::STARTING) return status.container && status.container->pid != 0;
  return status.state == pb::FAILED &&
         (conditions::ExitOf(status.err) ||
          conditions::ReasonOfMessage(status.message) == conditions::TaskReason::kStarted);
}

bool HasFailedToStart(const Task* task) {
  return (task->status.state == pb::REJECTED || task->status.state == pb::FAILED) &&
         !HasStarted(task->status);
}

// Returns "" unless the manager has given the service's update up.
std::string UpdateFailure(const pb::Service& service, const task_counts::Verdict& verdict) {
  using Update = pb::UpdateStatus;
  const Update::UpdateState state = service.update_status().state();
  if (state == Update::UNKNOWN || state == Update::UPDATING || state == Update::COMPLETED)
    return "";
  return (state == Update::PAUSED ? "the update is paused: " : "the service was rolled back: ") +
         (verdict.task ? SlotAndReason(service, *verdict.task) : service.update_status().message());
}

}  // namespace

Start StartOf(const Observation& seen, std::uint64_t since, WallTime date) {
  const model::Service service = model::Of(seen.service);
  const task_counts::Verdict verdict = VerdictOn(seen, date);
  const auto counts = [&](const Task& task) {
    const bool is_old = IsTerminal(task.status.state) && task.version <= since;
    return !is_old && task.desired_state != pb::REMOVE && !seen.IsOnDownNode(task) &&
           (service.IsJob() || seen.IsCurrent(task));
  };
  Slots slots = SlotsOf(seen);
  Start out;
  out.progress = DescribeSlots(seen, slots, verdict.counts.wanted);
  for (auto& [name, tasks] : slots) {
    std::erase_if(tasks, [&counts](const Task* task) { return !counts(*task); });
    const auto started = std::ranges::find_if(tasks, HasStarted, &Task::status);
    if (started != tasks.end()) {
      out.started.push_back(*started);
    } else if (const auto failed = std::ranges::find_if(tasks, HasFailedToStart);
               failed != tasks.end()) {
      out.failure = SlotAndReason(seen.service, **failed);
    }
  }
  // The further tasks of a job may start only after the first one has completed.
  const std::uint64_t wanted =
      service.IsJob() ? std::min<std::uint64_t>(out.progress.wanted, 1) : out.progress.wanted;
  // A new global service wants no task until the orchestrator has seen it.
  const bool is_unseen = since != 0 && service.IsGlobal() && wanted == 0 && !service.IsStopped();
  out.is_done = out.started.size() >= wanted && out.progress.outdated == 0 &&
                out.progress.leftover == 0 && !is_unseen;
  const bool is_paused = seen.service.update_status().state() == pb::UpdateStatus::PAUSED;
  // Nothing replaces the old tasks of a paused update, even if this deployment has not begun it.
  const bool matters = since != 0 || (is_paused && out.progress.outdated > 0);
  const std::string undone = matters ? UpdateFailure(seen.service, verdict) : "";
  // A pause leaves the new tasks in place, so it only matters while replicas are missing.
  if (!is_paused && !undone.empty()) out.is_done = false;
  if (out.is_done) {
    out.failure.clear();
  } else if (out.failure.empty() && out.progress.leftover == 0) {
    out.failure = undone;
  }
  for (const TaskPtr& task : {verdict.unready, verdict.given_up}) {
    if (task && counts(*task)) out.illness = SlotAndReason(seen.service, *task);
  }
  return out;
}

}  // namespace swarm::rollout
