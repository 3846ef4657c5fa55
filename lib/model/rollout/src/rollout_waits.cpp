// The part of Rollout that waits for services.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "model/service.h"
#include "rollout/rollout.h"
#include "rollout/start.h"
#include "task_counts/tally.h"

namespace swarm::rollout {
namespace {

// Returns the stage from which the service's dependants may start. A task with a health check is
// RUNNING only once it is healthy. A task without a health check has to keep running for a while.
Stage UsableStage(const pb::ServiceSpec& spec) {
  if (model::Of(spec).IsJob() || !model::HasHealthCheck(spec.task())) return Stage::kSettled;
  return spec.update().has_monitor() ? Stage::kReached : Stage::kMonitored;
}

// Whether a task of the job is running, or is starting without an error.
bool HasActiveTask(const Observation& job) {
  return std::ranges::any_of(job.tasks, [&job](const TaskPtr& task) {
    const pb::TaskState state = task->status.state;
    const bool wanted = task->desired_state == pb::COMPLETE || task->desired_state == pb::RUNNING;
    return wanted && !job.IsOnDownNode(*task) &&
           (state == pb::RUNNING || (state < pb::RUNNING && task->status.err.empty()));
  });
}

Status JobFailure(const Observation& seen, const std::string& why) {
  const std::uint64_t run = seen.service.job_status().job_iteration().index();
  const Task* last = nullptr;
  for (const TaskPtr& task : seen.tasks) {
    if (task_counts::IterationOf(*task) != run || !task_counts::HasFailed(*task)) continue;
    if (last == nullptr || task->version > last->version) last = task.get();
  }
  const std::string& name = seen.service.spec().annotations().name();
  const int code =
      last != nullptr && last->status.container ? last->status.container->exit_code : 0;
  if (code == 0) return {Code::kAborted, absl::StrCat("job ", name, " failed: ", why)};
  return {Code::kAborted, absl::StrCat("job ", name, " failed with exit code ", code, ": ", why)};
}

}  // namespace

void Rollout::Watch(int index, const std::string& id) {
  const Step& step = plan_.steps(index);
  const bool unchanged = step.action() == api::ReleasePlan::NONE;
  // Each update of a job begins a new iteration, and only that iteration's tasks are judged.
  const bool fresh =
      !unchanged && (step.action() != api::ReleasePlan::UPDATE || model::Of(step.spec()).IsJob());
  Tracker::Options options{.most_failures = plan_.max_failures(), .fresh = fresh};
  if (unchanged) options.unchanged_version = step.stored().spec_version();
  // An atomic release must be rolled back if the new version crashes soon after its start. So keep
  // monitoring the tasks if the manager ends the update as soon as they are healthy.
  options.monitors = plan_.atomic() && !unchanged && !fresh &&
                     model::EndsWhenHealthy(step.spec().task(), step.spec().update());
  waits_.emplace(id, Wait{index, Tracker(options)});
}

std::vector<std::string> Rollout::Watched() const {
  std::vector<std::string> ids;
  ids.reserve(waits_.size() + earlier_runs_.size());
  for (const auto& [id, wait] : waits_) ids.push_back(id);
  std::ranges::sort(ids, {}, [this](const std::string& id) { return waits_.at(id).step; });
  for (const auto& [id, run] : earlier_runs_) ids.push_back(id);
  return ids;
}

std::optional<SteadyTime> Rollout::ObservationDue(const std::string& id) const {
  if (const auto wait = waits_.find(id); wait != waits_.end()) return wait->second.due;
  const auto run = earlier_runs_.find(id);
  return run == earlier_runs_.end() || run->second.seen ? std::nullopt
                                                        : std::optional(SteadyTime());
}

void Rollout::Observe(const std::string& id, const Observation* seen, SteadyTime now,
                      WallTime date) {
  if (const auto run = earlier_runs_.find(id); run != earlier_runs_.end()) {
    run->second.seen = true;
    if (seen == nullptr || !HasActiveTask(*seen)) earlier_runs_.erase(run);
  }
  const auto found = waits_.find(id);
  if (found == waits_.end()) return;
  Wait& wait = found->second;
  Result<bool> over = RemovedMeanwhile(NameOf(plan_.steps(wait.step)));
  if (seen != nullptr) {
    wait.tracker.Advance(*seen, now, date);
    if (!wait.observed && plan_.steps(wait.step).action() != api::ReleasePlan::NONE)
      wait.since = seen->service.meta().version().index();
    wait.observed = true;
    wait.due = wait.tracker.Due(now);
    over = plan_.starts_as_compose() ? AssessAsCompose(*seen, wait, date) : Assess(*seen, wait);
  }
  if (!over.ok()) Fail(wait.step, id, over.status());
  if (!over.ok() || *over) waits_.erase(found);
}

Result<bool> Rollout::Assess(const Observation& seen, const Wait& wait) {
  const std::string& name = NameOf(seen.service);
  const Progress& progress = wait.tracker.progress();
  const std::string& failure = wait.tracker.failure();
  const Stage stage = wait.tracker.stage();
  const Step& step = plan_.steps(wait.step);
  if (step.action() != api::ReleasePlan::NONE && model::Of(seen.service).IsStopped() &&
      !model::Of(step.spec()).IsStopped())
    return NotConverged(name, "it was stopped meanwhile");
  // A new global service wants 0 tasks until the orchestrator has seen it. So accept 0 wanted tasks
  // only once that state has lasted a while.
  const Stage usable =
      progress.wanted == 0 ? Stage::kSettled : UsableStage(plan_.steps(wait.step).spec());
  const bool over = !failure.empty() || stage >= (plan_.wait() ? Stage::kSettled : usable);
  // A healthy, unchanged service needs no line beyond "service web unchanged".
  const bool should_report =
      plan_.steps(wait.step).action() != api::ReleasePlan::NONE || !failure.empty();
  if (over && should_report) Emit(api::RolloutEvent::PROGRESS, LogLine(progress), name);
  if (!failure.empty())
    return model::Of(seen.service).IsJob() ? JobFailure(seen, failure)
                                           : NotConverged(name, failure);
  if (stage == Stage::kSettled) {
    if (!wait.tracker.note().empty()) Emit(api::RolloutEvent::PROGRESS, wait.tracker.note(), name);
    if (should_report) Emit(api::RolloutEvent::PROGRESS, "converged", name);
  }
  if (stage >= usable) Unblock(&nodes_[wait.step].waiting);
  return over;
}

Result<bool> Rollout::AssessAsCompose(const Observation& seen, const Wait& wait, WallTime date) {
  Node& node = nodes_[wait.step];
  // A stopped service counts as settled, but a stopped migration has not completed.
  if (model::Of(seen.service).IsStopped() && !model::Of(plan_.steps(wait.step).spec()).IsStopped())
    return NotConverged(NameOf(seen.service), "it was stopped meanwhile");
  const Start start = StartOf(seen, wait.since, date);
  const bool is_settled = wait.tracker.stage() == Stage::kSettled;
  if (start.is_done || is_settled) Unblock(&node.starting);
  if ((start.is_done && start.progress.idle()) || is_settled) Unblock(&node.waiting);
  if (node.starting.empty() && node.waiting.empty()) return true;
  for (const std::string* failure : {&start.failure, &start.illness, &wait.tracker.failure()}) {
    if (failure->empty()) continue;
    const Status why = model::Of(seen.service).IsJob()
                           ? JobFailure(seen, *failure)
                           : NotConverged(NameOf(seen.service), *failure);
    return why.WithContext("dependency failed to start");
  }
  return false;
}

google::protobuf::RepeatedPtrField<api::RolloutProgress::Waiting> Rollout::Waiting() const {
  google::protobuf::RepeatedPtrField<api::RolloutProgress::Waiting> out;
  for (const auto& [id, run] : earlier_runs_) {
    if (!run.seen) continue;
    api::RolloutProgress::Waiting& line = *out.Add();
    line.set_service(run.name);
    line.set_advice(absl::StrCat(
        "its previous run must finish first; if that hangs, run `swarmctl service remove ",
        run.name, "` and repeat the command"));
    line.set_log_line(line.advice());
    line.set_status_line(line.advice());
  }
  std::vector<const Wait*> observed;
  for (const auto& [id, wait] : waits_) {
    if (wait.observed) observed.push_back(&wait);
  }
  std::ranges::sort(observed, {}, [](const Wait* wait) {
    return std::pair(wait->tracker.stage() >= Stage::kReached, wait->step);
  });
  for (const Wait* wait : observed) {
    const Progress& progress = wait->tracker.progress();
    api::RolloutProgress::Waiting& line = *out.Add();
    line.set_service(NameOf(plan_.steps(wait->step)));
    line.set_log_line(LogLine(progress));
    line.set_status_line(StatusLine(progress));
    if (!progress.troubles.empty() && WaitsForVolume(progress.troubles[0]))
      line.set_advice(progress.troubles[0]);
  }
  return out;
}

void Rollout::TimeOut() {
  const auto waiting = Waiting();
  if (waiting.empty()) return Abort({Code::kDeadlineExceeded, "the release has not finished yet"});
  Abort({Code::kDeadlineExceeded,
         absl::StrCat(
             "service ", waiting[0].service(), " is not ready yet: ", waiting[0].status_line(),
             waiting.size() > 1 ? absl::StrCat(" (and ", waiting.size() - 1, " more services)")
                                : "")});
}

}  // namespace swarm::rollout
