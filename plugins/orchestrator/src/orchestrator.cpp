#include "orchestrator.h"

#include <algorithm>
#include <utility>

#include "conditions/faults.h"
#include "constraint/needs.h"
#include "constraint/nodes.h"
#include "model/lifecycle.h"
#include "model/service.h"
#include "saved_hostnames.h"
#include "service/limits.h"
#include "slots/sidecars.h"
#include "slots/standbys.h"
#include "slots/stops.h"
#include "stops.h"
#include "swarm/batch.h"
#include "swarm/times.h"

namespace swarm::orchestrator {
namespace {

constexpr Duration kPauseAfterFailure = std::chrono::seconds(1);

// The tasks of a held task's slot that are no longer wanted.
struct RetiredTasks {
  TaskPtr stopping;  // a node is still to stop it; or null
  TaskPtr last;      // the one made last; null: there is no history
};
RetiredTasks RetiredTasksOf(const View& view, const Task& next, Mode mode) {
  RetiredTasks out;
  FindInSlot(view, next.service_id, SlotOf(next, mode), [&](const TaskPtr& task) {
    if (task->id == next.id || IsWanted(*task)) return true;
    if (!out.last || out.last->created_at < task->created_at) out.last = task;
    if (task->status.state >= pb::ASSIGNED && !IsTerminal(task->status.state)) out.stopping = task;
    return true;
  });
  return out;
}

}  // namespace

Orchestrator::Orchestrator(ComponentContext& context, audit::Author author,
                           const service_data::Catalog& data)
    : ScanningLogic(context.loop()),
      context_(context),
      queue_(context),
      writes_(context, data),
      restarts_(
          context, parts_, queue_, writes_,
          [this](const std::string& service_id, const std::string& task_id) {
            QueueRestart(service_id, task_id);
          },
          [this](const std::string& service_id) { QueueReconcileAfterEvents(service_id); }),
      updates_(UpdateTools{context, parts_, restarts_, queue_, writes_, data,
                           [this](const std::string& service_id) { QueueReconcile(service_id); },
                           std::move(author)}),
      tools_{context, parts_, queue_, restarts_, updates_, writes_, data, nullptr},
      replicated_(tools_),
      global_(tools_),
      jobs_(tools_),
      standbys_(tools_),
      reaper_(context),
      enforcer_(context) {}

void Orchestrator::BeforeScan(const View& view) {
  tools_.cluster = FindCluster(view);
  if (tools_.cluster) reaper_.OnCluster(*tools_.cluster);
  (void)view.ForEach<pb::Service>(By::All(), [this](const pb::Service& service) {
    findings_.modes.emplace(service.id(), ModeOf(service));
  });
  (void)view.ForEach<pb::Node>(By::All(), [this](const pb::Node& node) {
    if (!IsInvalid(&node) && !conditions::HasOutage(node.description())) {
      findings_.sound_nodes.insert(node.id());
    }
  });
}

// Nothing is written before the end, because a restart depends on all tasks of its slot.
void Orchestrator::OnScanned(const TaskPtr& task, const View& view) {
  reaper_.OnScanned(*task, view);
  enforcer_.OnScanned(task, view);
  if (task->service_id.empty()) return;
  const auto service = findings_.modes.find(task->service_id);
  if (service == findings_.modes.end()) return findings_.orphans.push_back(task->id);
  const Mode mode = service->second;
  if (mode == Mode::kOther) return;
  if (slots::IsStandby(*task)) return findings_.standbys.push_back(task);
  // Only what limits restarts needs its history. That of jobs is read when it is needed.
  if (!IsJob(mode) && !slots::WasStandby(*task) && !slots::IsVacated(*task) &&
      task->has_spec_version && model::RestartOf(*task->spec).max_attempts > 0) {
    findings_.replaced[task->service_id][SlotOf(*task)].push_back(task);
  }
  if (!IsWanted(*task)) return;
  // Each job is reconciled anyway, which finds what has ended or is lost.
  const bool sound =
      IsJob(mode) || (!IsTerminal(task->status.state) &&
                      (task->node_id.empty() || findings_.sound_nodes.contains(task->node_id)));
  if (!sound || task->desired_state == pb::READY || slots::MustFollowOwner(*task, view) ||
      slots::EndedBySignal(*task))
    findings_.to_repair.emplace_back(task, mode);
}

void Orchestrator::AfterScan(const View& view) {
  Findings findings = std::exchange(findings_, {});
  reaper_.AfterScan(view);
  for (const auto& [service_id, slots] : findings.replaced) RebuildHistory(slots);
  for (const auto& [task, mode] : findings.to_repair) RepairTask(task, mode, view);
  (void)view.ForEach<pb::Node>(By::All(), [&](const pb::Node& node) {
    if (slots::KeepsTasks(node)) standbys_.OnNode(node, false, view);
  });
  for (const TaskPtr& task : findings.standbys) standbys_.OnTask(*task);
  standbys_.ReviewAll();
  Delete(std::move(findings.orphans));
  for (const std::string& service_id : ServicesWithSavedHostnames(view)) {
    if (!findings.modes.contains(service_id)) ForgetHostnames(context_, service_id);
  }
  enforcer_.AfterScan();
  (void)view.ForEach<pb::Service>(By::All(), [this](const pb::Service& service) {
    NoteMode(service);
    QueueReconcile(service.id());
  });
}

void Orchestrator::Follow(const Commit& commit) {
  const ViewPtr view = context_.Read();
  // Tasks before services: a reconcile must see what was restarted.
  for (const Event& event : commit.events) {
    if (event.table == Table::kTask) {
      queue_.OnTask(event);
      restarts_.OnTask(event);
      if (!slots::IsStandby(*event.task)) {
        updates_.OnTask(event);
      } else if (FindsNoNode(*event.task)) {
        updates_.OnKept(*event.task);
      }
      OnTask(event, *view);
      standbys_.OnTask(*event.task);
      reaper_.OnTask(event);
    } else if (event.table == Table::kCluster && event.change != Change::kRemove) {
      tools_.cluster = event.Shared<pb::Cluster>();
      reaper_.OnCluster(*tools_.cluster);
    } else if (event.table == Table::kNode) {
      restarts_.OnNode(event);
      OnNode(event, *view);
      enforcer_.OnNode(event, *view);
    }
  }
  for (const Event& event : commit.events) {
    if (event.table == Table::kService) OnService(event);
  }
}

void Orchestrator::OnService(const Event& event) {
  const auto& service = *event.As<pb::Service>();
  standbys_.OnService(service.id());
  if (event.change == Change::kRemove) {
    global_services_.erase(service.id());
    global_jobs_.erase(service.id());
    updates_.Cancel(service.id());
    RemoveTasks(service.id());
    ForgetHostnames(context_, service.id());
    restarts_.Forget(service.id());
    reaper_.Forget(service.id());
    parts_.Forget(service.id());
    tools_.over_limit.erase(service.id());
    again_.erase(service.id());
    return;
  }
  NoteMode(service);
  if (model::Of(service).IsStopped()) updates_.Cancel(service.id());
  QueueReconcile(service.id());
  if (event.change == Change::kUpdate) reaper_.OnServiceUpdate(event, *context_.Read());
}

void Orchestrator::NoteMode(const pb::Service& service) {
  const Mode mode = ModeOf(service);
  if (mode == Mode::kGlobal) global_services_.insert(service.id());
  if (mode == Mode::kGlobalJob) global_jobs_.insert(service.id());
}

void Orchestrator::OnTask(const Event& event, const View& view) {
  const Task& task = *event.task;
  if (task.service_id.empty()) return;
  if (slots::MovesOwner(event)) {
    for (const TaskPtr& joiner : slots::JoinerTasksOf(task, view)) {
      if (slots::MustFollowOwner(*joiner, view)) QueueRestart(joiner->service_id, joiner->id);
    }
  }
  FollowStops(event, view);
  if (slots::IsStandby(task)) return;
  // Another component may have stopped the kept task meanwhile, or given it a successor.
  if (event.old_task && slots::IsStandby(*event.old_task))
    QueueReconcileAfterEvents(task.service_id);
  if (IsOfJob(task)) return OnJobTask(event, view);
  if (!IsWanted(task)) return;
  if (event.change == Change::kRemove) {
    const auto service = view.Get<pb::Service>(task.service_id);
    if (service && ModeOf(*service) == Mode::kReplicated) {
      QueueReconcileAfterEvents(task.service_id);
    }
    return;
  }
  if (event.change == Change::kCreate) {
    // A restart has kept an earlier version, which an update may have to replace.
    const auto service = view.Get<pb::Service>(task.service_id);
    if (service && service->spec_version().index() != task.spec_version)
      QueueReconcileAfterEvents(task.service_id);
  }
  if (IsTerminal(task.status.state) || (IsLost(task, view) && !IsKept(task, view)) ||
      slots::MustFollowOwner(task, view)) {
    QueueRestart(task.service_id, task.id);
  }
}

void Orchestrator::FollowStops(const Event& event, const View& view) {
  const Task& task = *event.task;
  if (event.change == Change::kCreate) {
    // Another component may have planned the task before the stop.
    const auto service = view.Get<pb::Service>(task.service_id);
    if (service && model::Of(*service).IsStopped()) QueueReconcile(task.service_id);
  } else if (event.old_task && slots::IsVacated(task) && !slots::IsVacated(*event.old_task)) {
    restarts_.Forget(task);
    QueueReconcileAfterEvents(task.service_id);
  } else if (event.change == Change::kUpdate && IsWanted(task) && slots::EndedBySignal(task)) {
    StopAfterSignal(context_, task);
  }
}

// How a job stands follows from all of its tasks, so each end is a reason to look at them.
void Orchestrator::OnJobTask(const Event& event, const View& view) {
  const Task& task = *event.task;
  const bool removed = event.change == Change::kRemove;
  const bool ended = IsTerminal(task.status.state);
  if (removed ? IsWanted(task) : ended || (IsWanted(task) && IsLost(task, view))) {
    QueueReconcileAfterEvents(task.service_id);
  }
}

void Orchestrator::OnNode(const Event& event, const View& view) {
  const auto& node = *event.As<pb::Node>();
  const bool removed = event.change == Change::kRemove;
  standbys_.OnNode(node, removed, view);
  if (removed || IsInvalid(&node)) return NodeLost(node.id(), removed, view);
  const auto* before = event.OldAs<pb::Node>();
  if (before && slots::KeepsTasks(*before)) {
    // Updates have passed its tasks by.
    (void)view.FindTasks(By::Node(node.id()), [this](const TaskPtr& task) {
      if (IsWanted(*task)) QueueReconcileAfterEvents(task->service_id);
      return true;
    });
  }
  if (before && node.status().state() == before->status().state() &&
      constraint::SamePlace(node, *before)) {
    return;
  }
  for (const std::string& service_id : global_services_) QueueNode(service_id, node.id());
  if (node.spec().availability() == pb::NodeSpec::PAUSE) return;
  for (const std::string& service_id : global_jobs_) QueueReconcile(service_id);
}

void Orchestrator::NodeLost(const std::string& node_id, bool removed, const View& view) {
  std::vector<std::string> gone;
  (void)view.FindTasks(By::Node(node_id), [&](const TaskPtr& task) {
    if (!removed && !IsWanted(*task) && !IsOfJob(*task)) return true;
    const auto service = view.Get<pb::Service>(task->service_id);
    if (!service) return true;
    if (IsKept(*task, view)) updates_.OnKept(*task);
    if (IsJob(ModeOf(*service))) {
      QueueReconcileAfterEvents(task->service_id);
    } else if (ModeOf(*service) == Mode::kGlobal) {
      if (removed) {
        gone.push_back(task->id);
      } else if (IsWanted(*task)) {
        QueueNode(task->service_id, node_id);
      }
    } else if (IsWanted(*task) && !IsKept(*task, view)) {
      QueueRestart(task->service_id, task->id);
    }
    return true;
  });
  Delete(std::move(gone));
}

void Orchestrator::RepairTask(const TaskPtr& task, Mode mode, const View& view) {
  Event event;
  event.table = Table::kTask;
  event.change = Change::kUpdate;
  event.task = task;
  OnTask(event, view);
  if (task->desired_state == pb::READY && task->status.state <= pb::COMPLETE)
    ResumeDelay(task, mode, view);
}

void Orchestrator::ResumeDelay(const TaskPtr& task, Mode mode, const View& view) {
  const RetiredTasks old = RetiredTasksOf(view, *task, mode);
  const Duration delay = RestartSupervisor::DelayAfter(IsJob(mode) && old.last ? *old.last : *task);
  const WallTime due = ToWallTime(TaskTimestamp(*task)) + delay;
  const Duration left = std::min<Duration>(delay, due - context_.Now());
  restarts_.StartLater(task->service_id, task->id, std::max(left, Duration::zero()), old.stopping);
}

void Orchestrator::RebuildHistory(const std::map<SlotKey, Slot>& slots) {
  for (const auto& [key, found] : slots) {
    Slot tasks = found;
    std::sort(tasks.begin(), tasks.end(),
              [](const TaskPtr& a, const TaskPtr& b) { return a->created_at < b->created_at; });
    // Those of the last version, which after a rollback is not the highest one.
    const std::uint64_t version = tasks.back()->spec_version;
    auto first = tasks.end();
    while (first != tasks.begin() && (*std::prev(first))->spec_version == version) --first;
    // The first of them was no restart.
    for (++first; first != tasks.end(); ++first) {
      if (!RestartSupervisor::UsesAttempt(**std::prev(first))) continue;
      restarts_.Record(**first, ToWallTime((*first)->created_at));
    }
  }
}

void Orchestrator::QueueRestart(const std::string& service_id, const std::string& task_id) {
  auto& wanted = restart_wanted_[service_id];
  if (wanted.insert(task_id).second && wanted.size() == 1) AddRestart(service_id);
}

void Orchestrator::AddRestart(const std::string& service_id) {
  queue_.Add(
      service_id, ServiceQueue::Kind::kRestart,
      [this, service_id](Function<void()> release) { Restart(service_id, std::move(release)); });
}

void Orchestrator::Restart(const std::string& service_id, Function<void()> release) {
  auto wanted = restart_wanted_.extract(service_id);
  const auto service = context_.Read()->Get<pb::Service>(service_id);
  if (!service || wanted.empty() || model::Of(*service).IsStopped()) return release();
  std::set<std::string>& rest = wanted.mapped();
  std::vector<std::string> ids;
  // Each restart is two changes.
  while (ids.size() < kPortion / 2 && !rest.empty()) {
    ids.push_back(std::move(rest.extract(rest.begin()).value()));
  }
  if (!rest.empty()) {
    restart_wanted_.insert(std::move(wanted));
    AddRestart(service_id);
  }
  switch (ModeOf(*service)) {
    case Mode::kReplicated:
      return restarts_.Restart(service, tools_.cluster, ids, std::move(release));
    case Mode::kGlobal:
      return global_.Restart(service, ids, std::move(release));
    case Mode::kReplicatedJob:
    case Mode::kGlobalJob:
      QueueReconcile(service_id);
      return release();
    case Mode::kOther:
      return release();
  }
}

void Orchestrator::QueueReconcile(const std::string& service_id) {
  if (!reconcile_wanted_.insert(service_id).second) return;
  queue_.Add(
      service_id, ServiceQueue::Kind::kReconcile,
      [this, service_id](Function<void()> release) { Reconcile(service_id, std::move(release)); });
}

// A reconcile reads all tasks of the service, so the events of many tasks must share one. A large
// service waits in proportion to its size, which leaves most of the loop's time to others.
void Orchestrator::QueueReconcileAfterEvents(const std::string& service_id) {
  constexpr std::uint64_t kFewTasks = 1000;
  constexpr Duration kPausePerTask = std::chrono::microseconds(10);
  if (reconcile_after_events_.contains(service_id)) return;
  const auto service = context_.Read()->Get<pb::Service>(service_id);
  if (!service) return;
  const std::uint64_t tasks = std::min(services::WantedTasks(service->spec()), services::kMaxTasks);
  const Duration pause = kPausePerTask * static_cast<std::int64_t>(tasks > kFewTasks ? tasks : 0);
  reconcile_after_events_[service_id] = context_.loop().After(pause, [this, service_id] {
    const auto ended = reconcile_after_events_.extract(service_id);
    QueueReconcile(service_id);
  });
}

void Orchestrator::Reconcile(const std::string& service_id, Function<void()> release) {
  reconcile_wanted_.erase(service_id);
  const auto service = context_.Read()->Get<pb::Service>(service_id);
  if (!service) return release();
  // After writing, look again until there is nothing left to do.
  auto done = [this, service_id, release = std::move(release)](bool settled) mutable {
    if (tools_.unfinished.erase(service_id) > 0) {
      QueueReconcile(service_id);
    } else if (!settled) {
      Later(service_id);
    }
    release();
  };
  if (model::Of(*service).IsStopped()) return ReconcileStopped(tools_, service, std::move(done));
  switch (ModeOf(*service)) {
    case Mode::kReplicated:
      return replicated_.Reconcile(service, std::move(done));
    case Mode::kGlobal:
      return global_.Reconcile(service, std::move(done));
    case Mode::kReplicatedJob:
    case Mode::kGlobalJob:
      return jobs_.Reconcile(service, std::move(done));
    case Mode::kOther:
      return done(true);
  }
}

void Orchestrator::QueueNode(const std::string& service_id, const std::string& node_id) {
  auto& wanted = nodes_wanted_[service_id];
  if (wanted.insert(node_id).second && wanted.size() == 1) AddNodes(service_id);
}

void Orchestrator::AddNodes(const std::string& service_id) {
  queue_.Add(service_id, ServiceQueue::Kind::kRestart,
             [this, service_id](Function<void()> release) {
               ReconcileNodes(service_id, std::move(release));
             });
}

void Orchestrator::ReconcileNodes(const std::string& service_id, Function<void()> release) {
  auto wanted = nodes_wanted_.extract(service_id);
  const auto service = context_.Read()->Get<pb::Service>(service_id);
  if (!service || ModeOf(*service) != Mode::kGlobal || model::Of(*service).IsStopped())
    return release();
  std::set<std::string>& rest = wanted.mapped();
  const std::string node_id = std::move(rest.extract(rest.begin()).value());
  if (!rest.empty()) {
    nodes_wanted_.insert(std::move(wanted));
    AddNodes(service_id);
  }
  global_.ReconcileNode(service, node_id,
                        [this, service_id, release = std::move(release)](bool settled) mutable {
                          if (!settled) QueueReconcileAfterEvents(service_id);
                          release();
                        });
}

void Orchestrator::RemoveTasks(const std::string& service_id) {
  queue_.Add(service_id, ServiceQueue::Kind::kRemove, [this, service_id](Function<void()> release) {
    std::vector<std::string> ids;
    (void)context_.Read()->FindTasks(By::Service(service_id), [&ids](const TaskPtr& task) {
      if (task->desired_state < pb::REMOVE) ids.push_back(task->id);
      return true;
    });
    const auto remove = [](Transaction& tx, const std::string& id) {
      return RaiseDesired(tx, id, pb::REMOVE);
    };
    const std::size_t count = ids.size();
    queue_.Writes(service_id, count);
    writes_.Batch(service_id, count, ForEach(std::move(ids), remove),
                  [this, service_id, release = std::move(release)](const Status& status) mutable {
                    if (!status.ok()) {
                      context_.logger().Warn(
                          "cannot update the tasks of a removed service",
                          {{"service.id", service_id}, {"error", status.ToString()}});
                    }
                    release();
                  });
  });
}

void Orchestrator::Delete(std::vector<std::string> task_ids) {
  if (task_ids.empty()) return;
  const auto remove = [](Transaction& tx, const std::string& id) {
    const TaskPtr task = tx.GetTask(id);
    if (!task) return Status::Ok();
    const auto node = task->node_id.empty() ? nullptr : tx.Get<pb::Node>(task->node_id);
    const bool on_node =
        node && task->status.state >= pb::ASSIGNED && !IsTerminal(task->status.state);
    // The reaper deletes what a node still has, once it has stopped.
    return on_node ? RaiseDesired(tx, id, pb::REMOVE) : tx.Delete(Table::kTask, id);
  };
  context_.Batch(ForEach(std::move(task_ids), remove), [this](const Status& status) {
    if (!status.ok()) context_.logger().Warn("cannot delete tasks", {{"error", status.ToString()}});
  });
}

void Orchestrator::Later(const std::string& service_id) {
  if (again_.contains(service_id)) return;
  again_[service_id] = context_.loop().After(kPauseAfterFailure, [this, service_id] {
    again_.erase(service_id);
    QueueReconcile(service_id);
  });
}

}  // namespace swarm::orchestrator
