#include "jobs.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "constraint/eligibility.h"
#include "jobs/scheduled.h"
#include "slots/standbys.h"

namespace swarm::orchestrator {
namespace {

// Retires a task of an earlier run. A live task is removed, since the present run replaces it. If
// `unused`, this run will never use the task's slot or node, so a terminated task is removed too.
void Retire(const Task& task, bool unused, std::vector<Op>& ops) {
  const bool must_remove = unused || !IsTerminal(task.status.state);
  if (must_remove && task.desired_state < pb::REMOVE)
    ops.push_back({Op::Kind::kRemove, task.id, {}});
}

// Drops the tasks of a slot that is complete or has a better task. A duplicate completion is
// removed, because it would be counted twice.
void DropSurplus(const JobSlot& slot, std::vector<Op>& ops) {
  for (const TaskPtr& task : slot.surplus) {
    const bool complete = task->status.state == pb::COMPLETE;
    ops.push_back({complete ? Op::Kind::kRemove : Op::Kind::kShutdown, task->id, {}});
  }
}

std::uint64_t SubtractOrZero(std::uint64_t a, std::uint64_t b) { return a > b ? a - b : 0; }

}  // namespace

void Jobs::PlanReplicated(const pb::Service& service, const View& view, Plan& plan) const {
  const pb::ReplicatedJob& job = service.spec().replicated_job();
  std::map<std::uint64_t, Slot> slots;
  (void)view.FindTasks(By::Service(service.id()), [&](const TaskPtr& task) {
    if (slots::IsStandby(*task)) return true;
    if (IsOfThisRun(service, *task)) {
      slots[task->slot].push_back(task);
    } else {
      Retire(*task, task->slot >= job.total_completions(), plan.ops);
    }
    return true;
  });
  std::set<std::uint64_t> taken;
  std::uint64_t running = 0;
  for (const auto& [number, tasks] : slots) {
    const JobSlot slot = JudgeJobSlot(service, tasks);
    DropSurplus(slot, plan.ops);
    if (!slot.IsFree()) taken.insert(number);
    if (!slot.wanted) continue;
    ++running;
    if (IsTerminal(slot.wanted->status.state) || IsLost(*slot.wanted, view)) {
      plan.restart.push_back(slot.wanted->id);
    }
  }
  std::uint64_t missing =
      tools_.Creatable(service, taken.size(),
                       std::min(SubtractOrZero(job.max_concurrent(), running),
                                SubtractOrZero(job.total_completions(), taken.size())));
  for (std::uint64_t number = 0; missing > 0; ++number) {
    if (taken.contains(number)) continue;
    plan.ops.push_back({Op::Kind::kCreate, tools_.context.NewId(), SlotKey{number, ""}});
    --missing;
  }
}

void Jobs::PlanGlobal(const pb::Service& service, const View& view, Plan& plan) const {
  const constraint::Eligibility eligibility(service, view);
  std::map<std::string, Slot> by_node;
  (void)view.FindTasks(By::Service(service.id()), [&](const TaskPtr& task) {
    const bool gone = !view.Get<pb::Node>(task->node_id);
    if (!gone && IsOfThisRun(service, *task)) {
      by_node[task->node_id].push_back(task);
    } else {
      Retire(*task, gone, plan.ops);
    }
    return true;
  });
  const std::size_t existing = by_node.size();
  (void)view.ForEach<pb::Node>(By::All(), [&](const pb::Node& node) {
    const JobSlot slot = JudgeJobSlot(service, by_node[node.id()]);
    DropSurplus(slot, plan.ops);
    const bool eligible = node.spec().availability() == pb::NodeSpec::ACTIVE &&
                          eligibility.Allows(node) && eligibility.CanRun(node);
    PlanNode(node, eligible, slot, plan);
  });
  tools_.LimitCreations(service, existing, plan.ops);
}

void Jobs::PlanNode(const pb::Node& node, bool eligible, const JobSlot& slot, Plan& plan) const {
  if (!slot.wanted) {
    if (slot.IsFree() && eligible && node.status().state() == pb::NodeStatus::READY) {
      plan.ops.push_back({Op::Kind::kCreate, tools_.context.NewId(), SlotKey{0, node.id()}});
    }
    return;
  }
  const Task& task = *slot.wanted;
  const bool ended = IsTerminal(task.status.state);
  if (eligible) {
    // No other node can run this task. So if its node is down, leave the task until the node
    // returns.
    if (ended && node.status().state() == pb::NodeStatus::READY) plan.restart.push_back(task.id);
    return;
  }
  const bool drained = node.spec().availability() == pb::NodeSpec::DRAIN;
  if (ended || drained || task.status.state < pb::ASSIGNED) {
    plan.ops.push_back({Op::Kind::kShutdown, task.id, {}});
  }
}

void Jobs::Reconcile(const ServicePtr& service, Function<void(bool settled)> done) {
  if (jobs::AwaitsFirstRun(*service)) return done(true);
  const ViewPtr view = tools_.context.Read();
  Plan plan;
  if (ModeOf(*service) == Mode::kReplicatedJob) {
    PlanReplicated(*service, *view, plan);
  } else {
    PlanGlobal(*service, *view, plan);
  }
  const bool settled = plan.ops.empty();
  auto restart = [this, service, ids = std::move(plan.restart), settled,
                  done = std::move(done)](bool) mutable {
    if (ids.empty()) return done(settled);
    tools_.restarts.Restart(service, tools_.cluster, ids,
                            [settled, done = std::move(done)]() mutable { done(settled); });
  };
  tools_.Run(service, std::move(plan.ops), std::move(restart));
}

}  // namespace swarm::orchestrator
