#include "stops.h"

#include <utility>
#include <vector>

#include "model/service.h"
#include "slots/stops.h"

namespace swarm::orchestrator {
namespace {

// A job's ended tasks record its progress, and a start begins a new run anyway.
bool MustVacate(const Task& task) {
  if (task.desired_state >= pb::REMOVE || slots::IsVacated(task)) return false;
  return !IsOfJob(task) || !IsTerminal(task.status.state);
}

bool HasLiveTask(const Reader& reader, const std::string& service_id) {
  bool found = false;
  (void)reader.FindTasks(By::Service(service_id), [&found](const TaskPtr& task) {
    found = IsWanted(*task) && !IsTerminal(task->status.state);
    return !found;
  });
  return found;
}

}  // namespace

void ReconcileStopped(Tools& tools, const ServicePtr& service, Function<void(bool settled)> done) {
  std::vector<Op> ops;
  (void)tools.context.Read()->FindTasks(By::Service(service->id()), [&ops](const TaskPtr& task) {
    if (MustVacate(*task)) ops.push_back({Op::Kind::kVacate, task->id, {}});
    return true;
  });
  tools.Run(service, std::move(ops), std::move(done));
}

void StopAfterSignal(ComponentContext& context, const Task& task) {
  context.Update(
      [task_id = task.id](Transaction& tx) {
        const TaskPtr ended = tx.GetTask(task_id);
        if (!ended || !slots::EndedBySignal(*ended)) return Status::Ok();
        const ServicePtr service = tx.Get<pb::Service>(ended->service_id);
        if (!service || HasLiveTask(tx, service->id())) return Status::Ok();
        return slots::SetStopped(tx, *service, true);
      },
      [logger = context.logger(), service_id = task.service_id](const Status& status) {
        if (status.ok()) return;
        logger.Warn("cannot mark a killed service as stopped",
                    {{"service.id", service_id}, {"error", status.ToString()}});
      });
}

Op RefillSlot(Tools& tools, const pb::Service& service, const Slot& tasks, const TaskPtr& last) {
  const auto update = service.update_status().state();
  TaskPtr ran;
  if (update == pb::UpdateStatus::PAUSED || update == pb::UpdateStatus::ROLLBACK_PAUSED) {
    for (const TaskPtr& task : tasks) {
      // A task that failed, or that was only held ready, is not what the slot ran.
      const bool was_stopped = task->status.container && !HasFailed(*task);
      if (was_stopped && (!ran || ran->created_at < task->created_at)) ran = task;
    }
  }
  return {ran ? Op::Kind::kRestart : Op::Kind::kCreate, tools.context.NewId(), SlotOf(*last),
          ran ? ran : last};
}

}  // namespace swarm::orchestrator
