#include "abandoned_runs.h"

#include <chrono>

#include "model/service.h"

namespace swarm::task_streams {
namespace {

constexpr Duration kIdleCheckInterval = std::chrono::seconds(5);
// A finished job is kept this long, so that a connected client can read why its task failed.
constexpr Duration kKeepEnded = std::chrono::seconds(10);
// The time for a task to get a node, and for its client to attach.
constexpr Duration kKeepWaiting = std::chrono::minutes(1);

// Returns how long the job may stay in its current state, or zero (no limit) while it is working. A
// running task is detached or has a client, because otherwise its node would have killed it.
Duration IdleLimitOf(const Reader& store, const std::string& service_id) {
  Duration limit = kKeepWaiting;
  (void)store.FindTasks(By::Service(service_id), [&](const TaskPtr& task) {
    const pb::TaskState state = task->status.state;
    const auto node = store.Get<pb::Node>(task->node_id);
    const bool is_cut_off = node && node->status().state() == pb::NodeStatus::DOWN;
    if (IsTerminal(state) || is_cut_off || task->desired_state > pb::COMPLETE) {
      limit = kKeepEnded;
      return false;
    }
    if (state == pb::RUNNING || (state == pb::PREPARING && task->status.err.empty()))
      limit = Duration::zero();
    return true;
  });
  return limit;
}

}  // namespace

void AbandonedRuns::Begin(const ViewPtr& view) {
  (void)view->ForEach<pb::Service>(By::All(),
                                   [this](const pb::Service& service) { TrackService(service); });
}

void AbandonedRuns::OnCommit(const Commit& commit) {
  for (const Event& event : commit.events) {
    if (const auto* service = event.As<pb::Service>()) TrackService(*service);
  }
}

void AbandonedRuns::TrackService(const pb::Service& service) {
  if (!model::Of(service).IsOneOff()) return;
  if (idle_.empty()) ScheduleCheck();
  idle_.try_emplace(service.id());
}

void AbandonedRuns::ScheduleCheck() {
  timer_ = context_.loop().After(kIdleCheckInterval, [this] { CheckIdleJobs(); });
}

void AbandonedRuns::CheckIdleJobs() {
  const ViewPtr view = context_.Read();
  std::erase_if(idle_, [&view](const auto& entry) {
    const auto service = view->Get<pb::Service>(entry.first);
    return !service || !model::Of(*service).IsOneOff();
  });
  for (auto& [id, idle] : idle_) {
    const Duration limit = IdleLimitOf(*view, id);
    if (limit != idle.limit) idle = {.limit = limit};
    if (limit != Duration::zero()) idle.time += kIdleCheckInterval;
    if (idle.time <= limit) continue;
    context_.logger().Info("Removing a one-off task whose client has disconnected",
                           {{"service.id", id}});
    // If the removal fails, the next check retries it.
    context_.Update(
        [service_id = id](Transaction& tx) { return tx.Remove<pb::Service>(service_id); },
        [](const Status&) {});
  }
  if (!idle_.empty()) ScheduleCheck();
}

}  // namespace swarm::task_streams
