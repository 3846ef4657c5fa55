#include "global.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "base/canonical_bytes.h"
#include "constraint/eligibility.h"
#include "service/up_to_date.h"
#include "slots/stops.h"
#include "stops.h"
#include "succession.h"
#include "swarm/times.h"

namespace swarm::orchestrator {
namespace {

bool IsPaused(const pb::Node& node) { return node.spec().availability() == pb::NodeSpec::PAUSE; }

// Those that no node has got yet.
Slot NotAssigned(Slot tasks) {
  std::erase_if(tasks, [](const TaskPtr& task) { return task->status.state >= pb::ASSIGNED; });
  return tasks;
}

// An update passes a lost node by, so an outdated task is kept there only while the update is
// paused.
Slot NotKept(const pb::Service& service, Slot tasks, const View& view) {
  const auto state = service.update_status().state();
  const bool paused =
      state == pb::UpdateStatus::PAUSED || state == pb::UpdateStatus::ROLLBACK_PAUSED;
  std::erase_if(tasks, [&](const TaskPtr& task) {
    return IsKept(*task, view) && (paused || IsUpToDate(service, *task, view));
  });
  return tasks;
}

// A paused node that the service's constraints exclude keeps the tasks that were made with these
// constraints, outdated or not: it is the node that has changed.
Slot WithOtherConstraints(const pb::Service& service, Slot tasks) {
  std::erase_if(tasks, [&service](const TaskPtr& task) {
    return std::ranges::equal(task->spec->placement().constraints(),
                              service.spec().task().placement().constraints());
  });
  return tasks;
}

void ShutDown(const Slot& tasks, std::vector<Op>& ops) {
  for (const TaskPtr& task : tasks) {
    if (IsWanted(*task)) ops.push_back({Op::Kind::kShutdown, task->id, {}});
  }
}

// Whether the task had ended before the last update began, and was outdated even then.
bool HasMissedAnUpdate(const pb::Service& service, const Task& task) {
  if (services::IsOfCurrentVersion(service, task) || !service.has_previous_spec()) return false;
  const auto& update = service.update_status();
  if (update.has_started_at() &&
      task.status.timestamp >= ToTaskTime(ToWallTime(update.started_at())))
    return false;
  const auto has_container_of = [&task](const pb::ServiceSpec& spec) {
    return base::CanonicalBytes(spec.task().container()) ==
           base::CanonicalBytes(task.spec->container());
  };
  return !has_container_of(service.previous_spec()) && !has_container_of(service.spec());
}

// A node that returns from an outage or a drain continues with the task that it had.
Op FillSlot(Tools& tools, const pb::Service& service, const std::string& node_id,
            const Slot& tasks) {
  const TaskPtr last = TaskToContinue(service, tasks, *tools.context.Read());
  if (last && slots::IsVacated(*last)) return RefillSlot(tools, service, tasks, last);
  const bool restarts =
      last && !HasMissedAnUpdate(service, *last) && tools.restarts.ShouldRestart(*last);
  return {restarts ? Op::Kind::kRestart : Op::Kind::kCreate, tools.context.NewId(),
          SlotKey{0, node_id}, last};
}

}  // namespace

void Global::Reconcile(const ServicePtr& service, Function<void(bool settled)> done) {
  const ViewPtr view = tools_.context.Read();
  const constraint::Eligibility eligibility(*service, *view);
  std::map<std::string, Slot> by_node;
  (void)view->FindTasks(By::Service(service->id()), [&by_node](const TaskPtr& task) {
    by_node[task->node_id].push_back(task);
    return true;
  });
  std::vector<Op> ops;
  std::vector<Slot> slots;
  (void)view->ForEach<pb::Node>(By::All(), [&](const pb::Node& node) {
    if (IsInvalid(&node)) return true;
    const auto found = by_node.find(node.id());
    const Slot tasks = found == by_node.end() ? Slot() : std::move(found->second);
    if (found != by_node.end()) by_node.erase(found);
    Slot live = tools_.Updatable(*service, tasks);
    if (!eligibility.Allows(node)) {
      if (IsPaused(node)) live = WithOtherConstraints(*service, std::move(live));
      ShutDown(live, ops);
    } else if (IsPaused(node)) {
      // What runs there stays; nothing is added, so nobody waits there to take over.
      if (live.size() > 1) ShutDown(NotAssigned(std::move(live)), ops);
    } else if (!eligibility.CanRun(node)) {
      // What the node has stays until the service changes, since no update could replace it.
      std::erase_if(live, [&](const TaskPtr& t) {
        return t->status.state >= pb::ASSIGNED && services::IsUpToDate(*service, *t, &node);
      });
      ShutDown(live, ops);
    } else if (live.empty()) {
      ops.push_back(FillSlot(tools_, *service, node.id(), tasks));
    } else {
      slots.push_back(std::move(live));
    }
    return true;
  });
  // Left are those on nodes that are down, drained or gone.
  for (const auto& [node_id, tasks] : by_node) ShutDown(NotKept(*service, tasks, *view), ops);
  tools_.LimitCreations(*service, slots.size(), ops);

  if (!slots.empty()) tools_.updates.Update(service, tools_.cluster, slots);
  const bool settled = ops.empty();
  tools_.Run(service, std::move(ops),
             [settled, done = std::move(done)](bool) mutable { done(settled); });
}

void Global::ReconcileNode(const ServicePtr& service, const std::string& node_id,
                           Function<void(bool settled)> done) {
  const ViewPtr view = tools_.context.Read();
  const auto node = view->Get<pb::Node>(node_id);
  const constraint::Eligibility eligibility(*service, *view);
  Slot tasks;
  (void)view->FindTasks(By::Node(node_id), [&](const TaskPtr& task) {
    if (task->service_id == service->id()) tasks.push_back(task);
    tools_.queue.Reads(1);
    return true;
  });
  std::vector<Op> ops;
  if (IsInvalid(node.get())) {
    ShutDown(NotKept(*service, std::move(tasks), *view), ops);
  } else if (IsPaused(*node) && !eligibility.Allows(*node)) {
    ShutDown(WithOtherConstraints(*service, std::move(tasks)), ops);
  } else if (!eligibility.CanRun(*node)) {
    ShutDown(NotAssigned(std::move(tasks)), ops);
  } else if (!IsPaused(*node) && eligibility.Allows(*node)) {
    const Slot live = tools_.Updatable(*service, tasks);
    if (std::ranges::any_of(live, [&](const TaskPtr& task) {
          return IsWanted(*task) && !services::IsUpToDate(*service, *task, node.get()) &&
                 (task->status.state == pb::RUNNING || KeepsItsVersion(*service, *task, *view));
        })) {
      return done(false);
    }
    bool clean = false;
    for (const TaskPtr& task : live) {
      if (!clean && services::IsUpToDate(*service, *task, node.get())) {
        clean = true;
      } else if (IsWanted(*task)) {
        ops.push_back({Op::Kind::kShutdown, task->id, {}});
      }
    }
    if (!clean) ops.push_back(FillSlot(tools_, *service, node_id, tasks));
    // Counting the tasks on other nodes would make each join as dear as the cluster is large.
    tools_.LimitCreations(*service, 0, ops);
  }
  tools_.Run(service, std::move(ops), [done = std::move(done)](bool) mutable { done(true); });
}

void Global::Restart(const ServicePtr& service, const std::vector<std::string>& task_ids,
                     Function<void()> done) {
  const ViewPtr view = tools_.context.Read();
  const constraint::Eligibility eligibility(*service, *view);
  std::vector<std::string> restart;
  std::vector<Op> ops;
  for (const std::string& id : task_ids) {
    const TaskPtr task = view->GetTask(id);
    if (!task) continue;
    const auto node = view->Get<pb::Node>(task->node_id);
    if (IsKept(*task, *view)) continue;
    if (IsInvalid(node.get()) || IsPaused(*node) || !eligibility.Allows(*node) ||
        !eligibility.CanRun(*node)) {
      ops.push_back({Op::Kind::kShutdown, id, {}});
    } else {
      restart.push_back(id);
    }
  }
  tools_.Run(service, std::move(ops),
             [this, service, restart = std::move(restart), done = std::move(done)](bool) mutable {
               tools_.restarts.Restart(service, tools_.cluster, restart, std::move(done));
             });
}

}  // namespace swarm::orchestrator
