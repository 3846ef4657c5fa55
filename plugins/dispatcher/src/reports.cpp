// What agents report of their tasks and volumes.
#include <utility>

#include "base/status_text.h"
#include "base/task_times.h"
#include "generation/volumes.h"
#include "hub.h"

namespace swarm::dispatcher {

void Hub::UpdateTaskStatus(const CallContext& context, const pb::UpdateTaskStatusRequest& request,
                           UnaryReply reply) {
  auto record = Check(context, request.session_id());
  if (!record.ok()) return reply(record.status());
  ViewPtr view = parts_.store.Read();
  std::vector<std::pair<const std::string*, pb::TaskStatus>> accepted;  // with the task's id
  for (const auto& update : request.updates()) {
    if (!update.has_status()) continue;
    TaskPtr task = view->GetTask(update.task_id());
    if (!task) continue;
    if (task->node_id != (*record)->id) {
      return reply(Status(Code::kPermissionDenied, "cannot update a task not assigned this node"));
    }
    pb::TaskStatus status = update.status();
    status.set_message(base::StatusText(status.message()));
    status.set_err(base::StatusText(status.err()));
    // After each reconnection agents report everything again: what is known costs no write.
    bool news = writes_->HasTask(task->id) ||
                (task->status.state <= status.state() && !SameReport(*task, status));
    if (news) accepted.emplace_back(&update.task_id(), std::move(status));
    if (task->status.state < pb::RUNNING && update.status().state() == pb::RUNNING) {
      scheduling_delay_->Observe(parts_.runtime.clock().Now() -
                                 base::BoundedTime(task->created_at));
    }
  }
  for (auto& [task_id, status] : accepted) writes_->ReportTask(*task_id, std::move(status));
  reply(Payload::Of(pb::UpdateTaskStatusResponse()));
}

void Hub::UpdateVolumeStatus(const CallContext& context,
                             const pb::UpdateVolumeStatusRequest& request, UnaryReply reply) {
  auto record = Check(context, request.session_id());
  if (!record.ok()) return reply(record.status());
  // Refused, it is reported again later.
  const Status may = generation::CheckVolumesMayChange(*parts_.store.Read(), parts_.node.node_id);
  if (!may.ok()) return reply(may);
  for (const auto& update : request.updates()) {
    if (update.unpublished()) writes_->ReportUnpublished(update.id(), (*record)->id);
  }
  reply(Payload::Of(pb::UpdateVolumeStatusResponse()));
}

}  // namespace swarm::dispatcher
