#include "scheduler.h"

#include <utility>

#include "service/limits.h"
#include "slots/sidecars.h"

namespace swarm::scheduler {
namespace {

// Whether both take the same from a node.
bool CountsAlike(const Task& a, const Task& b) {
  return a.node_id == b.node_id && a.spec == b.spec && a.endpoint == b.endpoint &&
         a.extras == b.extras &&
         (a.desired_state <= pb::COMPLETE) == (b.desired_state <= pb::COMPLETE);
}

// Whether the task takes something from a node.
bool IsOnNode(const Task& task) {
  return task.status.state > pb::PENDING && !IsTerminal(task.status.state) && !task.node_id.empty();
}

Stopwatch WatchOf(const SchedulerOptions& options, ComponentContext& context) {
  if (options.stopwatch) return options.stopwatch;
  return [&context] { return context.SteadyNow(); };
}

}  // namespace

Scheduler::Scheduler(ComponentContext& context, const SchedulerOptions& options)
    : ScanningLogic(context.loop()),
      context_(context),
      debounce_(options.debounce),
      node_id_(options.node_id),
      round_times_(options.round_times),
      affinity_(options.affinity),
      rankings_(options.rankings),
      strategy_(*rankings_.Find(options.strategy).value(), WatchOf(options, context)),
      filters_(options.filters, WatchOf(options, context), context.logger()),
      nodes_(context.random(),
             {&strategy_, &services_, !options.filters.empty() || !options.rankings.empty()}) {}

void Scheduler::BeforeScan(const View& view) {
  if (const auto records = view.Find<pb::Resource>(By::OfKind(LoadedImages::kKind)); records.ok()) {
    for (const auto& record : *records) images_.Follow(*record, false);
  }
  (void)view.ForEach<pb::Volume>(
      By::All(), [this](const std::shared_ptr<const pb::Volume>& volume) { volumes_.Set(volume); });
}

void Scheduler::OnScanned(const TaskPtr& task, const View&) {
  if (IsOnNode(*task)) Count(task, 1);
  // Nobody waits for tasks that are not wanted: the orchestrator or the reaper ends them.
  if (task->status.state == pb::PENDING && task->desired_state <= pb::COMPLETE) Wait(task);
}

void Scheduler::AfterScan(const View& view) {
  // After their tasks, so that each node is ranked once.
  (void)view.ForEach<pb::Node>(
      By::All(), [this](const std::shared_ptr<const pb::Node>& node) { nodes_.Set(node); });
  // The last leader may have left volumes on nodes that do not use them.
  work_ = true;
  Arm();
}

void Scheduler::Follow(const Commit& commit) {
  for (const Event& event : commit.events) {
    if (!event.task || event.task->desired_state > pb::COMPLETE || slots::MovesOwner(event))
      ReviewAffinitiesLater();
    if (event.table == Table::kTask) {
      OnTask(event);
    } else if (event.table == Table::kNode) {
      OnNode(event);
    } else if (event.table == Table::kVolume) {
      OnVolume(event);
    } else if (event.table == Table::kResource) {
      const auto& record = *event.As<pb::Resource>();
      if (images_.Follow(record, event.change == Change::kRemove)) rules_changed_ = work_ = true;
    } else if (event.table == Table::kService && event.change == Change::kRemove) {
      OnServiceRemoved(event.As<pb::Service>()->id());
    }
  }
  Arm();
}

void Scheduler::OnTask(const Event& event) {
  const TaskPtr& task = event.task;
  const pb::TaskState state = task->status.state;
  const bool gone = event.change == Change::kRemove;
  const TaskPtr& before = gone ? task : event.old_task;
  if (before && before->desired_state <= pb::COMPLETE &&
      (gone || IsTerminal(state) || task->desired_state > pb::COMPLETE)) {
    EndLeaving(*task);
  }
  TaskPtr counted = before && IsOnNode(*before) ? before : nullptr;
  if (!gone && state == pb::PENDING) {
    Recount(counted, nullptr);
    // What only got another explanation waits already.
    const bool news = !before || before->status.state != pb::PENDING ||
                      before->desired_state != task->desired_state;
    if (news || task->node_id.empty()) Wait(task);
    return;
  }
  if (before && before->status.state == pb::PENDING) {
    if (auto decided = assigning_.extract(task->id)) {
      counted = std::move(decided.mapped());
    } else {
      StopWaiting(*before);
    }
  }
  const bool failed = !gone && (state == pb::FAILED || state == pb::REJECTED);
  if (failed && counted && HadAChoice(*task)) {
    if (NodeState* node = nodes_.Find(task->node_id)) {
      node->RecordFailure(FailureKeyOf(*task), context_.SteadyNow());
    }
  }
  Recount(counted, !gone && IsOnNode(*task) ? task : nullptr);
}

void Scheduler::OnNode(const Event& event) {
  const auto node = event.Shared<pb::Node>();
  if (event.change == Change::kRemove) {
    nodes_.Remove(node->id());
  } else {
    nodes_.Set(node);
  }
  work_ = true;
}

void Scheduler::OnServiceRemoved(const std::string& id) {
  waiting_.RemoveService(id);
  for (auto next = leaving_.lower_bound({id, 0});
       next != leaving_.end() && next->first.first == id;) {
    const TaskPtr task = (next++)->second;
    EndLeaving(*task);
  }
  if (const auto service = services_.Find(id)) nodes_.Forget(*service);
  services_.Removed(id);
}

void Scheduler::OnVolume(const Event& event) {
  const auto volume = event.Shared<pb::Volume>();
  if (event.change == Change::kRemove) {
    volumes_.Remove(volume->id());
  } else {
    volumes_.Set(volume);
  }
  work_ = true;
}

bool Scheduler::HadAChoice(const Task& task) const {
  if (task.slot != 0) return true;
  // The slots of jobs begin with 0, but tasks without a slot have 0 too.
  if (!task.extras || !task.extras->has_job_iteration) return false;
  const auto service = context_.Read()->Get<pb::Service>(task.service_id);
  return service && service->spec().has_replicated_job();
}

void Scheduler::Wait(const TaskPtr& task) {
  // A decision about it is under way.
  if (assigning_.contains(task->id)) return;
  if (task->desired_state > pb::COMPLETE) {
    StopWaiting(*task);
    if (task->desired_state < pb::REMOVE) shut_down_.insert(task->id);
    work_ = true;
  } else if (const std::size_t bytes = services::TaskBytes(*task);
             bytes > services::kMaxStoredTaskBytes) {
    // Its assignment could not be written, and perhaps not even the reason.
    constexpr std::size_t kReasonBytes = 1024;
    if (bytes + kReasonBytes > kMaxEntryBytes) return;
    ExplainTask(task, services::CheckStoredTaskBytes(bytes).message());
    work_ = true;
  } else if (!task->node_id.empty()) {
    preassigned_.Add(task);
    work_ = true;
  } else if (constraint::Affinity affinity = AffinityOf(*task); affinity.pending) {
    waiting_.Remove(*task);
    refused_[task->id] = task;
  } else if (waiting_.Add(task, std::move(affinity))) {
    refused_.erase(task->id);
    // With start-first, a successor is not held. Its service has been updated at least once.
    if (task->desired_state == pb::READY || task->spec_version > 0) held_.push_back(task);
    work_ = true;
  }
}

void Scheduler::StopWaiting(const Task& task) {
  waiting_.Remove(task);
  refused_.erase(task.id);
  if (!task.node_id.empty()) preassigned_.Remove(task);
}

void Scheduler::Recount(const TaskPtr& before, const TaskPtr& after) {
  if (before && after && CountsAlike(*before, *after)) return nodes_.Renew(after);
  if (before) Count(before, -1);
  if (after) Count(after, 1);
  work_ = work_ || before != nullptr;
}

void Scheduler::Count(const TaskPtr& task, int sign) {
  nodes_.Count(task, services_.Count(task->service_id, sign), sign);
  volumes_.Count(*task, sign);
  if (task->desired_state <= pb::COMPLETE) return;
  int& stopping = stopping_[task->node_id];
  stopping += sign;
  if (stopping == 0) stopping_.erase(task->node_id);
}

FailureKey Scheduler::FailureKeyOf(const Task& task) {
  return {services_.Of(task.service_id), task.has_spec_version ? task.spec_version : 0};
}

}  // namespace swarm::scheduler
