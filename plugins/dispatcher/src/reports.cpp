// What agents report of their tasks and volumes.
#include <utility>
#include <vector>

#include "base/status_text.h"
#include "base/task_times.h"
#include "generation/volumes.h"
#include "hub.h"
#include "service/size.h"

namespace swarm::dispatcher {

void Hub::UpdateTaskStatus(const CallContext& context, const pb::UpdateTaskStatusRequest& request,
                           UnaryReply reply) {
  auto record = Check(context, request.session_id());
  if (!record.ok()) return reply(record.status());
  assignments_.OnReport((*record)->id);
  ViewPtr view = parts_.store.Read();
  struct Accepted {
    const std::string& task_id;
    pb::TaskStatus status;
    WriteQueue* queue;
  };
  std::vector<Accepted> accepted;
  for (const auto& update : request.updates()) {
    if (!update.has_status()) continue;
    TaskPtr task = view->GetTask(update.task_id());
    if (!task) continue;
    if (task->node_id != (*record)->id) {
      return reply(Status(Code::kPermissionDenied, "cannot update a task not assigned this node"));
    }
    // The reports of one task stay in order, also if its service changes its size.
    WriteQueue* queue = writes_->HasTask(task->id)        ? writes_.get()
                        : bulk_writes_->HasTask(task->id) ? bulk_writes_.get()
                                                          : nullptr;
    if (queue == nullptr) {
      // A Docker Engine reports everything again in each session: what is known costs no write.
      if (task->status.state > update.status().state() || SameReport(*task, update.status())) {
        continue;
      }
      queue = SizeOfService(*view, *task) < services::kLargeService ? writes_.get()
                                                                    : bulk_writes_.get();
    }
    pb::TaskStatus status = update.status();
    status.set_message(base::StatusText(status.message()));
    status.set_err(base::StatusText(status.err()));
    accepted.push_back({update.task_id(), std::move(status), queue});
    if (task->status.state < pb::RUNNING && update.status().state() == pb::RUNNING) {
      scheduling_delay_->Observe(parts_.runtime.clock().Now() -
                                 base::BoundedTime(task->created_at));
    }
  }
  for (Accepted& one : accepted) one.queue->ReportTask(one.task_id, std::move(one.status));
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
