#include "wait/tracker.h"

#include <chrono>

namespace swarm::ctl {
namespace {

// Returns whether a condition has held without a break for long enough to be believed. A task that
// starts and fails at once does not count as running.
bool HasLasted(bool holds, SteadyTime now, std::optional<SteadyTime>* since) {
  constexpr Duration kSettle = std::chrono::seconds(2);
  if (!holds) since->reset();
  if (holds && !*since) *since = now;
  return holds && now - **since >= kSettle;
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
  if (HasLasted(!progress.stuck.empty(), now, &stuck_since_) && progress.failed.empty()) {
    progress.failed = progress.stuck;
  }
  auto running = progress.reached ? RunningTasks(seen) : std::set<std::string>();
  if (running != running_) reached_since_.reset();
  running_ = std::move(running);
  const bool lasted = HasLasted(progress.reached, now, &reached_since_);
  stage_ = Stage::kUnderWay;
  if (progress.reached) stage_ = progress.sure || lasted ? Stage::kSettled : Stage::kReached;
  return progress;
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

}  // namespace swarm::ctl
