#include "rollout/tracker.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "conditions/task_status.h"
#include "jobs/scheduled.h"
#include "model/service.h"
#include "slots/stops.h"

namespace swarm::rollout {
namespace {

using task_counts::State;
using task_counts::Verdict;
using Update = pb::UpdateStatus;

// How long a state must last, so that a task that fails right after its start does not count as
// running.
constexpr Duration kSettleTime = std::chrono::seconds(2);
// Replaces kSettleTime if Options::monitors is set. It equals the default of
// `update_config.monitor`.
constexpr Duration kMonitorTime = std::chrono::seconds(5);

// Returns whether a condition has held continuously for `duration`. `until` holds the timer's state
// between calls.
bool HasLasted(bool holds, Duration duration, SteadyTime now, std::optional<SteadyTime>* until) {
  if (!holds) until->reset();
  if (holds && !*until) *until = now + duration;
  return holds && now >= **until;
}

std::set<std::string> RunningTasks(const Observation& seen) {
  std::set<std::string> out;
  for (const TaskPtr& task : seen.tasks) {
    if (task->status.state == pb::RUNNING) out.insert(task->id);
  }
  return out;
}

// Whether the wait of kSettleTime can be skipped, because the manager has monitored the tasks
// already, or they cannot fail any more.
bool NeedsNoSettling(const pb::Service& service) {
  const auto update = service.update_status().state();
  return service.spec().has_replicated_job() || jobs::AwaitsFirstRun(service) ||
         model::Of(service).IsStopped() || update == Update::COMPLETED ||
         update == Update::ROLLBACK_COMPLETED;
}

std::string NoteOn(const pb::Service& service, const Verdict& verdict) {
  if (model::Of(service).IsStopped()) return "is stopped; `swarmctl service start` starts it";
  if (jobs::AwaitsFirstRun(service)) return "runs only at the times of its schedule";
  if (verdict.state == State::kFailing)
    return "its tasks are running now, but it is still marked as failing: " + verdict.reason;
  const bool per_node = model::Of(service).IsGlobal();
  if (!per_node || verdict.state != State::kStopped) return "";
  return "runs nowhere yet: no node meets its constraints, has its executor and networks, and "
         "takes new tasks";
}

}  // namespace

void Tracker::Advance(const Observation& seen, SteadyTime now, WallTime date) {
  const Verdict verdict = VerdictOn(seen, date);
  const Slots slots = SlotsOf(seen);
  progress_ = DescribeSlots(seen, slots, verdict.counts.wanted);
  note_ = NoteOn(seen.service, verdict);
  failure_.clear();
  CountFailures(seen, slots);
  CheckUpdateStatus(seen.service, verdict);

  // A task that was never healthy may still be migrating its data, so only the deadline ends the
  // wait for it.
  const bool is_starting =
      verdict.unready && conditions::ReasonOfError(verdict.unready->status.err) ==
                             conditions::TaskReason::kUnhealthySinceStart;
  const TaskPtr stuck = verdict.given_up || is_starting ? verdict.given_up : verdict.unready;
  if (HasLasted(stuck != nullptr, kSettleTime, now, &fails_at_) && failure_.empty()) {
    failure_ = SlotAndReason(seen.service, *stuck) +
               (verdict.given_up ? " (its restart policy does not start it again)" : "");
  }

  // A service can be healthy while replaced tasks are still stopping. The wait lasts until they
  // stop.
  const bool reached = verdict.progress >= State::kRunning && progress_.idle();
  const bool tasks_are_steady =
      reached || (progress_.idle() && seen.service.update_status().state() == Update::UPDATING);
  auto running = tasks_are_steady ? RunningTasks(seen) : std::set<std::string>();
  if (running != running_) settles_at_.reset();
  running_ = std::move(running);
  const bool lasted = HasLasted(tasks_are_steady, options_.monitors ? kMonitorTime : kSettleTime,
                                now, &settles_at_);
  const bool settled = lasted || (!options_.monitors && NeedsNoSettling(seen.service));
  stage_ = lasted ? Stage::kMonitored : Stage::kUnderWay;
  if (reached) stage_ = settled ? Stage::kSettled : Stage::kReached;
}

// The tracker keeps its own count, because the store keeps too few tasks per slot to reach
// --max-failures.
void Tracker::CountFailures(const Observation& seen, const Slots& slots) {
  for (const auto& [name, tasks] : slots) {
    const Task* last = nullptr;
    for (const Task* task : tasks) {
      if (!task_counts::HasFailed(*task) || swarm::slots::IsVacated(*task)) continue;
      // A failure under an earlier definition says nothing about the present definition.
      const bool current = seen.IsCurrent(*task);
      if (current && last == nullptr) last = task;
      if (!known_failures_.insert(task->id).second || !counts_failures_) continue;
      latest_failure_ = SlotAndReason(seen.service, *task);
      if (current) ++failures_[name];
    }
    if (last == nullptr || options_.most_failures == 0) continue;
    // The slot counts as running only if its newest task runs. During a drain, an older task keeps
    // running while its successors fail.
    const TaskTime newest = tasks.front()->created_at;
    const bool runs = std::ranges::any_of(tasks, [&](const Task* task) {
      return task->status.state == pb::RUNNING && task->created_at == newest &&
             seen.IsCurrent(*task);
    });
    if (const std::uint64_t count = failures_[name]; count >= options_.most_failures && !runs) {
      failure_ = absl::StrCat(name, " failed ", count == 1 ? "once" : absl::StrCat(count, " times"),
                              ": ", ReasonOf(*last));
    }
  }
  counts_failures_ = true;
}

// Records a failure if the command's update was paused or rolled back. The command has then failed,
// even if the service is healthy again.
void Tracker::CheckUpdateStatus(const pb::Service& service, const Verdict& verdict) {
  if (model::Of(service).IsStopped()) return;
  const Update::UpdateState state = service.update_status().state();
  // Use the update's own message only as a last resort, because it has the failed task's ID but not
  // the task's error.
  std::string why = latest_failure_;
  const TaskPtr& task = verdict.task;
  if (why.empty() && verdict.progress == State::kPaused && task && !task->status.err.empty())
    why = SlotAndReason(service, *task);
  if (why.empty()) why = service.update_status().message();
  if (!why.empty()) why.insert(0, ": ");
  // A rollback changes the version, so an unchanged version means the service is still as
  // requested.
  const bool unchanged = options_.unchanged_version == service.spec_version().index();
  const bool wants_spec = options_.aim == Aim::kSpec && !unchanged;
  if (state == Update::ROLLBACK_STARTED && wants_spec)
    progress_.troubles.push_back("rolling back" + why);
  const bool paused = unchanged ? verdict.progress == State::kPaused
                                : state == Update::PAUSED || state == Update::ROLLBACK_PAUSED;
  if (paused) {
    failure_ = state == Update::PAUSED ? "the update is paused" : "the rollback is paused";
  } else if (state == Update::ROLLBACK_COMPLETED && wants_spec) {
    failure_ = "the service was rolled back";
  } else {
    return;
  }
  failure_ += why;
}

std::optional<SteadyTime> Tracker::Due(SteadyTime now) const {
  for (const auto& time : {fails_at_, settles_at_}) {
    if (time > now) return time;
  }
  return std::nullopt;
}

std::string StatusLine(const Progress& progress) {
  std::string out = ProgressText(progress);
  if (!progress.troubles.empty()) out += "; " + progress.troubles.front();
  if (!progress.activities.empty()) out += "; " + progress.activities.front();
  return out;
}

Status NotConverged(const std::string& service, const std::string& why) {
  return {Code::kAborted, "service " + service + " does not converge: " + why};
}

Status RemovedMeanwhile(const std::string& service) {
  return {Code::kAborted,
          "service " + service + " was removed while the command was waiting for it"};
}

}  // namespace swarm::rollout
