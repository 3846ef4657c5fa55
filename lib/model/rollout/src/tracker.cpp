#include "rollout/tracker.h"

#include <algorithm>
#include <chrono>

namespace swarm::rollout {
namespace {

constexpr Duration kSettle = std::chrono::seconds(2);
// A first start often takes a little longer than its health check allows.
constexpr Duration kTimeToRecover = std::chrono::seconds(15);

// Returns whether a condition has held without a break for long enough to be believed. A task that
// starts and fails at once does not count as running.
bool HasLasted(bool holds, Duration duration, SteadyTime now, std::optional<SteadyTime>* until) {
  if (!holds) until->reset();
  if (holds && !*until) *until = now + duration;
  return holds && now >= **until;
}

std::set<std::string> RunningTasks(const Observation& seen) {
  std::set<std::string> out;
  for (const pb::Task& task : seen.tasks) {
    if (task.status().state() == pb::RUNNING) out.insert(task.id());
  }
  return out;
}

}  // namespace

Progress Tracker::Advance(const Observation& seen, SteadyTime now) {
  Progress progress = judge_.Assess(seen);
  const Duration timeout = progress.may_recover ? kTimeToRecover : kSettle;
  if (HasLasted(!progress.stuck.empty(), timeout, now, &fails_at_) && progress.failed.empty()) {
    progress.failed = progress.stuck;
  }
  const bool whole = progress.reached || progress.updated;
  auto running = whole ? RunningTasks(seen) : std::set<std::string>();
  if (running != running_) settles_at_.reset();
  running_ = std::move(running);
  const bool lasted = HasLasted(whole, kSettle, now, &settles_at_);
  stage_ = lasted ? Stage::kMonitored : Stage::kUnderWay;
  if (progress.reached) stage_ = progress.sure || lasted ? Stage::kSettled : Stage::kReached;
  return progress;
}

std::optional<SteadyTime> Tracker::Due(SteadyTime now) const {
  for (const auto& time : {fails_at_, settles_at_}) {
    if (time > now) return time;
  }
  return std::nullopt;
}

bool HasFailedTask(const Observation& seen) {
  return std::ranges::any_of(seen.tasks,
                             [](const pb::Task& task) { return task_counts::HasFailed(task); });
}

Result<std::string> ConfirmSettled(const pb::Service& service,
                                   const task_counts::Verdict& verdict) {
  if (verdict.state != task_counts::State::kFailing) return std::string();
  // A global service has no task for a node on which its restart policy has given up.
  if (service.spec().has_global() && verdict.counts.running < verdict.counts.wanted)
    return NotConverged(service.spec().annotations().name(), verdict.reason);
  return "its tasks run now, but it counts as failing: " + verdict.reason;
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
  return {Code::kAborted, "service " + service + " was removed while it was waited for"};
}

}  // namespace swarm::rollout
