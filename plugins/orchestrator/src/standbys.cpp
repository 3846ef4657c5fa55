#include "standbys.h"

#include <algorithm>
#include <utility>

#include "constraint/eligibility.h"
#include "constraint/mass_loss.h"
#include "job_rules.h"
#include "swarm/batch.h"
#include "swarm/times.h"

namespace swarm::orchestrator {
namespace {

// A review reads all kept tasks of a service, so many events must share one.
constexpr Duration kReviewPausePerTask = std::chrono::microseconds(10);
constexpr Duration kReviewRetry = std::chrono::seconds(1);

// An empty ID makes an ordinary task of it.
void SetStandbyFor(const std::string& kept_id, Task* task) {
  auto extras = std::make_shared<TaskExtras>(task->extras ? *task->extras : TaskExtras());
  auto& labels = *extras->annotations.mutable_labels();
  if (kept_id.empty()) {
    labels.erase(constraint::kStandbyLabel);
  } else {
    labels[constraint::kStandbyLabel] = kept_id;
  }
  task->extras = std::move(extras);
}

bool HasEligibleNode(const pb::Service& service, const View& view) {
  const constraint::Eligibility eligibility(service, view);
  bool found = false;
  (void)view.FindMessages(Table::kNode, By::All(), [&](const MessagePtr& message) {
    const auto& node = static_cast<const pb::Node&>(*message);
    found = node.status().state() == pb::NodeStatus::READY &&
            node.spec().availability() == pb::NodeSpec::ACTIVE && eligibility.Allows(node) &&
            eligibility.CanRun(node);
    return !found;
  });
  return found;
}

}  // namespace

struct Standbys::Step {
  enum class Kind : unsigned char { kNone, kCreate, kRemove, kTakeOver };
  Kind kind = Kind::kNone;
  TaskPtr kept;  // may be null for kRemove
  std::string standby_id;

  Status Apply(Transaction& tx, const SharedParts& parts, TaskTime now) const {
    if (kind == Kind::kRemove) return RaiseDesired(tx, standby_id, pb::REMOVE);
    const TaskPtr old = tx.GetTask(kept->id);
    if (!old || !IsWanted(*old) || IsTerminal(old->status.state)) return Status::Ok();
    if (kind == Kind::kCreate) {
      if (!IsKept(*old, tx) || !tx.Get<pb::Service>(old->service_id)) return Status::Ok();
      auto task = NewTask(parts, standby_id, old->service_id, {old->slot, ""}, true, now);
      SetStandbyFor(old->id, task.get());
      return tx.CreateTask(std::move(task));
    }
    const TaskPtr standby = tx.GetTask(standby_id);
    if (!standby || !constraint::IsStandby(*standby)) return Status::Ok();
    auto task = std::make_shared<Task>(*standby);
    SetStandbyFor("", task.get());
    SWARM_RETURN_IF_ERROR(RaiseDesired(tx, old->id, pb::SHUTDOWN));
    return tx.UpdateTask(std::move(task));
  }
};

void Standbys::OnTask(const Task& task) {
  if (constraint::IsStandby(task)) {
    const std::string& kept_id = task.extras->annotations.labels().at(constraint::kStandbyLabel);
    std::string& standby_id = services_[task.service_id].standbys[kept_id];
    if (standby_id.empty()) standby_id = task.id;
  } else if (IsWanted(task) && lost_nodes_.contains(task.node_id)) {
    services_[task.service_id].standbys.try_emplace(task.id);
  }
  ReviewSoon(task.service_id);
}

void Standbys::OnNode(const pb::Node& node, bool removed, const View& view) {
  const bool lost = !removed && constraint::IsInMassLoss(node);
  if (lost) lost_nodes_.insert(node.id());
  if (lost || lost_nodes_.erase(node.id()) > 0) {
    (void)view.FindTasks(By::Node(node.id()), [this](const TaskPtr& task) {
      OnTask(*task);
      return true;
    });
  }
  if (node.status().state() != pb::NodeStatus::READY) return;
  for (const std::string& service_id : std::exchange(without_node_, {})) ReviewSoon(service_id);
}

void Standbys::ReviewSoon(const std::string& service_id, Duration least) {
  const auto found = services_.find(service_id);
  if (found == services_.end() || found->second.timer) return;
  const auto count = static_cast<std::int64_t>(found->second.standbys.size());
  found->second.timer =
      tools_.context.loop().After(least + kReviewPausePerTask * count, [this, service_id] {
        const auto fired = std::move(services_.at(service_id).timer);
        if (std::exchange(services_.at(service_id).queued, true)) return;
        tools_.queue.Add(service_id, ServiceQueue::Kind::kRestart,
                         [this, service_id](Function<void()> release) {
                           Review(service_id, std::move(release));
                         });
      });
}

void Standbys::Review(const std::string& service_id, Function<void()> release) {
  const ViewPtr view = tools_.context.Read();
  const ServicePtr service = view->Get<pb::Service>(service_id);
  Watched& watched = services_.at(service_id);
  watched.queued = false;
  auto& standbys = watched.standbys;
  // No other node can take the task of a global service.
  const Mode mode = service ? ModeOf(*service) : Mode::kOther;
  if (mode != Mode::kReplicated && mode != Mode::kReplicatedJob) standbys.clear();
  without_node_.erase(service_id);
  std::optional<bool> eligible;
  const std::size_t most = std::max<std::size_t>(kPortion / 2, standbys.size() / 4);
  std::vector<Step> steps;
  for (auto next = standbys.begin(); next != standbys.end() && steps.size() < most;) {
    const TaskPtr kept = view->GetTask(next->first);
    TaskPtr standby = view->GetTask(next->second);
    if (standby && !constraint::IsStandby(*standby)) standby = nullptr;
    if (!standby && !(kept && IsKept(*kept, *view))) {
      next = standbys.erase(next);
      continue;
    }
    if (Step step = Plan(*service, kept, standby, eligible, *view);
        step.kind != Step::Kind::kNone) {
      next->second = step.standby_id;
      steps.push_back(std::move(step));
    }
    ++next;
  }
  if (standbys.empty()) services_.erase(service_id);
  if (steps.empty()) return release();
  Write(service, std::move(steps), std::move(release));
}

Standbys::Step Standbys::Plan(const pb::Service& service, const TaskPtr& kept,
                              const TaskPtr& standby, std::optional<bool>& has_eligible_node,
                              const View& view) {
  using Kind = Step::Kind;
  const bool replaceable = kept && IsWanted(*kept) && !IsTerminal(kept->status.state) &&
                           (IsOfJob(*kept) ? IsOfThisRun(service, *kept)
                                           : tools_.restarts.ShouldRestart(*kept) &&
                                                 !HasSuccessor(view, service, *kept));
  if (!standby) return replaceable ? Step{Kind::kCreate, kept, tools_.context.NewId()} : Step();
  if (!replaceable || !IsUpToDate(service, *standby, view) || IsLost(*standby, view) ||
      standby->node_id == kept->node_id) {
    return {Kind::kRemove, kept, standby->id};
  }
  // Also if the node is back by now: the slot's volumes were claimed together with the new node.
  if (standby->status.state >= pb::ASSIGNED) return {Kind::kTakeOver, kept, standby->id};
  if (!IsKept(*kept, view)) return {Kind::kRemove, kept, standby->id};
  // On a full network, the standby reaches the scheduler only with the kept task's address.
  if (standby->status.state != pb::NEW || standby->status.err.empty()) return {};
  if (!has_eligible_node.has_value()) has_eligible_node = HasEligibleNode(service, view);
  if (*has_eligible_node) return {Kind::kTakeOver, kept, standby->id};
  without_node_.insert(service.id());
  return {};
}

void Standbys::Write(const ServicePtr& service, std::vector<Step> steps, Function<void()> release) {
  const auto plan = std::make_shared<std::vector<Step>>(std::move(steps));
  auto apply = [parts = tools_.parts.For(service, tools_.cluster),
                now = ToTaskTime(tools_.context.Now())](Transaction& tx, const Step& step) {
    return step.Apply(tx, *parts, now);
  };
  auto done = [this, plan, id = service->id(),
               release = std::move(release)](const Status& status) mutable {
    if (!status.ok()) {
      tools_.context.logger().Warn("standby tasks not written",
                                   {{"service.id", id}, {"error", status.ToString()}});
    }
    const ViewPtr view = tools_.context.Read();
    for (const Step& step : *plan) {
      const TaskPtr task = view->GetTask(step.standby_id);
      if (step.kind != Step::Kind::kTakeOver || !task || constraint::IsStandby(*task)) continue;
      if (!IsOfJob(*task)) tools_.restarts.Record(*task, tools_.context.Now());
      tools_.restarts.StartLater(id, task->id, RestartSupervisor::DelayAfter(*step.kept),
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
