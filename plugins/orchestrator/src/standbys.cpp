#include "standbys.h"

#include <algorithm>
#include <utility>

#include "slots/standbys.h"
#include "swarm/batch.h"
#include "swarm/times.h"

namespace swarm::orchestrator {
namespace {

// A review reads all kept tasks of a service: the tasks that may still run on unreachable nodes. It
// waits this long per task before it begins, so that many events share one review.
constexpr Duration kReviewPausePerTask = std::chrono::microseconds(10);
constexpr Duration kReviewRetry = std::chrono::seconds(1);

}  // namespace

void Standbys::OnTask(const Task& task) {
  if (slots::IsStandby(task)) {
    std::string& standby_id = services_[task.service_id].slots[slots::KeptTaskOf(task)].standby_id;
    if (standby_id.empty()) standby_id = task.id;
  } else if (IsWanted(task) && lost_nodes_.contains(task.node_id)) {
    services_[task.service_id].slots.try_emplace(task.id);
  }
  ReviewSoon(task.service_id);
}

void Standbys::OnNode(const pb::Node& node, bool removed, const View& view) {
  const bool lost = !removed && slots::KeepsTasks(node);
  if (lost) lost_nodes_.insert(node.id());
  // A drain also concerns the standbys on the node.
  if (lost || lost_nodes_.erase(node.id()) > 0 || removed || IsInvalid(&node)) {
    (void)view.FindTasks(By::Node(node.id()), [this](const TaskPtr& task) {
      OnTask(*task);
      return true;
    });
  }
  if (node.status().state() != pb::NodeStatus::READY) return;
  for (const std::string& service_id : std::exchange(awaiting_nodes_, {})) ReviewSoon(service_id);
}

void Standbys::ReviewSoon(const std::string& service_id, Duration least) {
  const auto found = services_.find(service_id);
  if (found == services_.end() || found->second.timer) return;
  const auto count = static_cast<std::int64_t>(found->second.slots.size());
  found->second.timer =
      tools_.context.loop().After(least + kReviewPausePerTask * count, [this, service_id] {
        const auto fired = std::move(services_.at(service_id).timer);
        QueueReview(service_id);
      });
}

void Standbys::ReviewAll() {
  std::vector<std::string> ids;
  ids.reserve(services_.size());
  for (const auto& [id, watched] : services_) ids.push_back(id);
  for (const std::string& id : ids) QueueReview(id);
}

void Standbys::QueueReview(const std::string& service_id) {
  if (std::exchange(services_.at(service_id).queued, true)) return;
  tools_.queue.Add(
      service_id, ServiceQueue::Kind::kRestart,
      [this, service_id](Function<void()> release) { Review(service_id, std::move(release)); });
}

void Standbys::Review(const std::string& service_id, Function<void()> release) {
  const ViewPtr view = tools_.context.Read();
  const ServicePtr service = view->Get<pb::Service>(service_id);
  awaiting_nodes_.erase(service_id);
  // Global services get no standbys, because no other node can take their tasks.
  if (!service ||
      (ModeOf(*service) != Mode::kReplicated && ModeOf(*service) != Mode::kReplicatedJob)) {
    services_.erase(service_id);
    return release();
  }
  Watched& watched = services_.at(service_id);
  watched.queued = false;
  StandbyRules rules(tools_, *service, *view);
  const std::size_t most = std::max<std::size_t>(kPortion / 2, watched.slots.size() / 4);
  std::vector<StandbyStep> steps;
  for (auto next = watched.slots.begin(); next != watched.slots.end() && steps.size() < most;) {
    KeptSlot& slot = next->second;
    const TaskPtr kept = view->GetTask(next->first);
    TaskPtr standby = view->GetTask(slot.standby_id);
    if (standby && !slots::IsStandby(*standby)) standby = nullptr;
    if (!standby && !(kept && IsKept(*kept, *view))) {
      next = watched.slots.erase(next);
      continue;
    }
    const StandbyStep::Kind kind = rules.Next(kept, standby, &slot);
    if (kind == StandbyStep::Kind::kCreate) slot.standby_id = tools_.context.NewId();
    if (kind != StandbyStep::Kind::kNone) steps.push_back({kind, kept, slot.standby_id});
    ++next;
  }
  if (rules.awaits_nodes()) awaiting_nodes_.insert(service_id);
  if (const auto due = rules.deadline()) {
    watched.deadline = tools_.context.loop().After(*due - tools_.context.Now(),
                                                   [this, service_id] { ReviewSoon(service_id); });
  }
  if (watched.slots.empty()) services_.erase(service_id);
  if (steps.empty()) return release();
  Write(service, std::move(steps), std::move(release));
}

void Standbys::Write(const ServicePtr& service, std::vector<StandbyStep> steps,
                     Function<void()> release) {
  const auto plan = std::make_shared<std::vector<StandbyStep>>(std::move(steps));
  auto apply = [parts = tools_.parts.For(service, tools_.cluster),
                now = ToTaskTime(tools_.context.Now())](Transaction& tx, const StandbyStep& step) {
    return step.Apply(tx, *parts, now);
  };
  auto done = [this, plan, id = service->id(),
               release = std::move(release)](const Status& status) mutable {
    if (!status.ok()) {
      tools_.context.logger().Warn("cannot store standby tasks",
                                   {{"service.id", id}, {"error", status.ToString()}});
    }
    const ViewPtr view = tools_.context.Read();
    for (const StandbyStep& step : *plan) {
      const TaskPtr task = view->GetTask(step.standby_id);
      if (step.kind != StandbyStep::Kind::kPromote || !task || slots::IsStandby(*task) ||
          task->desired_state != pb::READY)
        continue;
      tools_.restarts.StartLater(id, task->id, RestartSupervisor::DelayAfterSilence(*step.kept),
                                 step.kept);
    }
    ReviewSoon(id, status.ok() ? Duration::zero() : kReviewRetry);
    release();
  };
  tools_.queue.Writes(service->id(), plan->size());
  tools_.writes.Batch(service->id(), 2 * plan->size(), ForEach(plan, std::move(apply)),
                      std::move(done));
}

}  // namespace swarm::orchestrator
