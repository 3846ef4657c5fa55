// Stopping and starting services. The orchestrator does the rest.
#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "conditions/node_report.h"
#include "model/service.h"
#include "registrar.h"
#include "service_checks.h"
#include "service_methods.h"
#include "slots/stops.h"
#include "swarm/batch.h"
#include "swarmd/v1/lifecycle.calls.h"
#include "task_counts/tally.h"

namespace swarm::controlapi {
namespace {

using swarmd::v1::AnnounceStopRequest;
using swarmd::v1::StartServiceRequest;
using swarmd::v1::StopServiceRequest;

std::vector<TaskPtr> TasksOfService(const Reader& store, const std::string& service_id) {
  std::vector<TaskPtr> out;
  (void)store.FindTasks(By::Service(service_id), [&out](const TaskPtr& task) {
    out.push_back(task);
    return true;
  });
  return out;
}

void StopService(Call call, std::shared_ptr<const StopServiceRequest> request) {
  Transact(
      std::move(call),
      [request](Transaction& tx) {
        const auto service = tx.Get<pb::Service>(request->service_id());
        return service ? slots::SetStopped(tx, *service, true)
                       : NotFound("service", request->service_id());
      },
      [] { return Payload::Of(swarmd::v1::StopServiceResponse()); });
}

// Returns the tasks of the slots in which nothing runs or is about to.
std::vector<std::string> TasksOfIdleSlots(const std::vector<TaskPtr>& tasks) {
  const auto slot_of = [](const Task& task) {
    return std::pair(task.slot, task.slot == 0 ? task.node_id : "");
  };
  std::set<std::pair<std::uint64_t, std::string>> busy;
  for (const TaskPtr& task : tasks) {
    if (task_counts::IsLive(*task)) busy.insert(slot_of(*task));
  }
  std::vector<std::string> out;
  for (const TaskPtr& task : tasks) {
    if (!busy.contains(slot_of(*task))) out.push_back(task->id);
  }
  return out;
}

Status ResumeService(const Backend& backend, const std::string& id, Transaction& tx) {
  const auto stored = tx.Get<pb::Service>(id);
  if (!stored) return NotFound("service", id);
  const auto is_live = [](const TaskPtr& task) { return task_counts::IsLive(*task); };
  if (!model::Of(*stored).RunsOnce() ||
      (!model::Of(*stored).IsStopped() && std::ranges::any_of(TasksOfService(tx, id), is_live)))
    return slots::SetStopped(tx, *stored, false);
  auto job = std::make_shared<pb::Service>(*stored);
  option::kStopped.Erase(job->mutable_spec()->mutable_annotations()->mutable_labels());
  BeginRun(backend, job->job_status().job_iteration().index() + 1, job.get());
  return tx.Update(std::move(job));
}

void StartService(Call call, std::shared_ptr<const StartServiceRequest> request) {
  const ViewPtr view = call.backend->store().Read();
  const auto service = view->Get<pb::Service>(request->service_id());
  if (!service) return call.reply(NotFound("service", request->service_id()));
  if (model::Of(*service).IsOneOff()) {
    return call.reply(Precondition("service " + model::Of(*service).name() +
                                   " belongs to `swarmctl run`; repeat that command instead"));
  }
  if (model::Of(*service).IsStopped()) {
    if (const Status taken = CheckPortConflicts(service->spec(), service->id(), *view); !taken.ok())
      return call.reply(taken);
  }
  std::vector<std::string> idle;
  if (!model::Of(*service).IsJob()) idle = TasksOfIdleSlots(TasksOfService(*view, service->id()));
  // The label goes last, so a start that is cut short leaves a stopped service stopped.
  auto steps = [backend = call.backend, request, vacate = ForEach(std::move(idle), slots::Vacate)](
                   Transaction& tx) mutable -> Result<bool> {
    SWARM_ASSIGN_OR_RETURN(const bool more, vacate(tx));
    if (!more) SWARM_RETURN_IF_ERROR(ResumeService(*backend, request->service_id(), tx));
    return more;
  };
  TransactInSteps(std::move(call), std::move(steps),
                  [] { return Payload::Of(swarmd::v1::StartServiceResponse()); });
}

// Other nodes keep the grace period with which a task has started.
Status CheckNodesChangeGrace(const std::vector<TaskPtr>& tasks, const Reader& store) {
  for (const TaskPtr& task : tasks) {
    const auto node = store.Get<pb::Node>(task->node_id);
    if (!node || node->status().state() == pb::NodeStatus::DOWN ||
        conditions::Has(node->description(), conditions::Ability::kChangesGrace))
      continue;
    return Precondition("task " + TaskName(*task) + " cannot get another timeout, because node " +
                        node->description().hostname() +
                        " is a Docker Engine or has an older swarmd; leave the timeout out");
  }
  return Status::Ok();
}

Status AnnounceStopOf(const std::string& task_id, const AnnounceStopRequest& request, WallTime now,
                      Transaction& tx) {
  const TaskPtr task = tx.GetTask(task_id);
  if (!task || !task_counts::IsLive(*task)) return Status::Ok();
  auto changed = std::make_shared<Task>(*task);
  if (request.by_signal()) slots::NoteSignal(now, changed.get());
  if (request.has_grace_seconds() && task->spec->has_container()) {
    auto spec = std::make_shared<pb::TaskSpec>(*task->spec);
    spec->mutable_container()->mutable_stop_grace_period()->Clear();
    spec->mutable_container()->mutable_stop_grace_period()->set_seconds(request.grace_seconds());
    changed->spec = std::move(spec);
  }
  return tx.UpdateTask(std::move(changed));
}

void AnnounceStop(Call call, std::shared_ptr<const AnnounceStopRequest> request) {
  if (std::chrono::seconds(request->grace_seconds()) > std::chrono::days(1))
    return call.reply(Status(Code::kInvalidArgument, "the timeout of a stop is at most 24 hours"));
  const ViewPtr view = call.backend->store().Read();
  if (!view->Get<pb::Service>(request->service_id()))
    return call.reply(NotFound("service", request->service_id()));
  std::vector<TaskPtr> tasks = TasksOfService(*view, request->service_id());
  std::erase_if(tasks, [](const TaskPtr& task) {
    return !task_counts::IsLive(*task) || task->status.state < pb::STARTING;
  });
  if (request->has_grace_seconds()) {
    if (const Status bad = CheckNodesChangeGrace(tasks, *view); !bad.ok()) return call.reply(bad);
  }
  auto announce = [request, now = call.backend->Now()](Transaction& tx, const TaskPtr& task) {
    return AnnounceStopOf(task->id, *request, now, tx);
  };
  TransactInSteps(std::move(call), ForEach(std::move(tasks), std::move(announce)),
                  [] { return Payload::Of(swarmd::v1::AnnounceStopResponse()); });
}

}  // namespace

void RegisterLifecycle(Registrar& registrar) {
  registrar.Write(swarmd::v1::Lifecycle::kStopService, StopService);
  registrar.Write(swarmd::v1::Lifecycle::kStartService, StartService);
  registrar.Write(swarmd::v1::Lifecycle::kAnnounceStop, AnnounceStop);
}

}  // namespace swarm::controlapi
