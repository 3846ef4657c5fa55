#include "run.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "automation/update_state.h"
#include "model/service.h"
#include "service/version.h"
#include "slots/standbys.h"
#include "swarm/times.h"

namespace swarm::schedules {
namespace {

// A job still counts as busy for this long after a task, because the orchestrator needs a moment to
// create the next task.
constexpr Duration kGapBetweenTasks = std::chrono::seconds(10);

bool JobIsBusy(const Reader& reader, const pb::Service& service, WallTime now) {
  const std::uint64_t iteration = service.job_status().job_iteration().index();
  // Use TaskTime, because a stored time may lie beyond the range of WallTime.
  const auto& begun = service.job_status().last_execution();
  TaskTime latest{begun.seconds(), begun.nanos(), true};
  std::uint64_t completed = 0;
  bool live = false;
  (void)reader.FindTasks(By::Service(service.id()), [&](const TaskPtr& task) {
    const bool current =
        task->extras && task->extras->has_job_iteration && task->extras->job_iteration == iteration;
    if (!current || slots::IsStandby(*task)) return true;
    // Ignore a task whose node has been unreachable for long, or a dead machine would hold up all
    // later runs.
    constexpr Duration kLongestStall = std::chrono::minutes(10);
    const auto node = reader.Get<pb::Node>(task->node_id);
    if (node && slots::KeepsTasks(*node) && !IsTerminal(task->status.state) &&
        ToWallTime(node->meta().updated_at()) < now - kLongestStall)
      return true;
    live = task->desired_state <= pb::COMPLETE && !IsTerminal(task->status.state);
    if (task->status.state == pb::COMPLETE) ++completed;
    latest = std::max(latest, TaskTimestamp(*task));
    return !live;
  });
  if (live) return true;
  const auto& mode = service.spec().replicated_job();
  if (mode.total_completions() > 0 && completed >= mode.total_completions()) return false;
  return latest <= ToTaskTime(now) && latest > ToTaskTime(now - kGapBetweenTasks);
}

void BeginIteration(pb::Service* service, WallTime now) {
  auto& status = *service->mutable_job_status();
  status.mutable_job_iteration()->set_index(status.job_iteration().index() + 1);
  SetTimestamp(now, status.mutable_last_execution());
}

void Restart(pb::Service* service) {
  pb::ServiceSpec next = service->spec();
  next.mutable_task()->set_force_update(next.task().force_update() + 1);
  services::BeginVersion(std::move(next), service);
}

}  // namespace

Activity ActivityOf(const Reader& reader, const pb::Service& service, WallTime now) {
  if (model::Of(service).IsJob()) {
    return JobIsBusy(reader, service, now) ? Activity::kBusy : Activity::kIdle;
  }
  switch (automation::UpdateStateOf(service, now)) {
    case automation::UpdateState::kUnderWay:
      return Activity::kBusy;
    case automation::UpdateState::kPaused:
      return Activity::kBlocked;
    default:
      return Activity::kIdle;
  }
}

void Run(pb::Service* service, WallTime now) {
  if (model::Of(*service).IsJob()) {
    BeginIteration(service, now);
  } else {
    Restart(service);
  }
}

}  // namespace swarm::schedules
