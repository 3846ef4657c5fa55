#include "job_rules.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/task_times.h"
#include "model/lifecycle.h"
#include "slots/stops.h"

namespace swarm::orchestrator {
namespace {

// Orders tasks by creation. Among tasks created at the same time, a task that is still meant to run
// (IsWanted) counts as the latest.
bool CreatedBefore(const TaskPtr& a, const TaskPtr& b) {
  return std::tuple(a->created_at, IsWanted(*a), TaskTimestamp(*a)) <
         std::tuple(b->created_at, IsWanted(*b), TaskTimestamp(*b));
}

}  // namespace

bool IsOfThisRun(const pb::Service& service, const Task& task) {
  return IsOfJob(task) &&
         task.extras->job_iteration == service.job_status().job_iteration().index();
}

bool MayRunAgain(const pb::Service& service, const Slot& tasks) {
  if (tasks.empty()) return true;
  const Task& last = **std::max_element(tasks.begin(), tasks.end(), CreatedBefore);
  if (last.status.state == pb::COMPLETE || slots::EndedBySignal(last)) return false;
  if (!HasFailed(last)) return true;
  const model::Restart policy = model::RestartOf(service.spec().task());
  const WallTime until = base::BoundedTime(TaskTimestamp(last));
  // Each failure but the last one led to a restart.
  const auto restarts = std::ranges::count_if(tasks, [&](const TaskPtr& task) {
    return task.get() != &last && HasFailed(*task) &&
           policy.Counts(until - base::BoundedTime(TaskTimestamp(*task)));
  });
  return policy.Follows(last.status.state) &&
         policy.AllowsAnother(static_cast<std::uint64_t>(restarts));
}

JobSlot JudgeJobSlot(const pb::Service& service, const Slot& tasks) {
  JobSlot out;
  for (const TaskPtr& task : tasks) {
    if (task->desired_state >= pb::REMOVE) continue;
    if (task->status.state == pb::COMPLETE) {
      if (!out.complete || CreatedBefore(task, out.complete)) out.complete = task;
    } else if (IsWanted(*task)) {
      if (!out.wanted || CreatedBefore(out.wanted, task)) out.wanted = task;
    }
  }
  for (const TaskPtr& task : tasks) {
    const bool counts =
        task->status.state == pb::COMPLETE ? task->desired_state < pb::REMOVE : IsWanted(*task);
    const bool kept = task == out.complete || (!out.complete && task == out.wanted);
    if (counts && !kept) out.surplus.push_back(task);
  }
  if (out.complete) out.wanted = nullptr;
  out.given_up = !out.complete && !out.wanted && !MayRunAgain(service, tasks);
  return out;
}

Slot TasksOfThisRun(const Reader& reader, const pb::Service& service, const Task& task) {
  Slot out;
  FindInSlot(reader, service.id(), SlotOf(task, ModeOf(service)), [&](const TaskPtr& other) {
    if (IsOfThisRun(service, *other)) out.push_back(other);
    return true;
  });
  return out;
}

Slot JobHistoryBeyond(const pb::Service& service, const Slot& tasks, std::int64_t limit) {
  Slot ended;
  TaskPtr last;
  bool has_deciding_task = false;
  for (const TaskPtr& task : tasks) {
    const bool present = IsOfThisRun(service, *task);
    if (present && (!last || CreatedBefore(last, task))) last = task;
    const bool decides_slot = present && (IsWanted(*task) || task->status.state == pb::COMPLETE);
    const bool on_node = task->status.state >= pb::ASSIGNED && !IsTerminal(task->status.state);
    if (decides_slot) --limit;
    has_deciding_task |= decides_slot;
    if (!decides_slot && !on_node) ended.push_back(task);
  }
  // If a slot was given up, keep its last task, because nothing else records that the slot was
  // given up.
  if (const auto found = std::find(ended.begin(), ended.end(), last);
      !has_deciding_task && found != ended.end()) {
    ended.erase(found);
    --limit;
  }
  const auto excess = static_cast<std::int64_t>(ended.size()) - std::max<std::int64_t>(limit, 0);
  if (excess <= 0) return {};
  // Failures of this run are deleted last, because the restart limit counts them.
  const auto worth = [&service](const Task& task) {
    const bool present = IsOfThisRun(service, task);
    return std::tuple(present, present && HasFailed(task), TaskTimestamp(task));
  };
  std::stable_sort(ended.begin(), ended.end(),
                   [&worth](const TaskPtr& a, const TaskPtr& b) { return worth(*a) < worth(*b); });
  ended.resize(static_cast<std::size_t>(excess));
  return ended;
}

}  // namespace swarm::orchestrator
