#include "tasks/task_streams.h"

#include "rights/records.h"
#include "swarm/method.h"
#include "task_link/checks.h"

namespace swarm::dockerapi {
namespace {

// Returns the audit message. It omits a command's arguments, which often hold passwords.
std::string AuditMessageOf(const TaskStreamRequest& first) {
  if (first.has_copy_in()) return "path " + first.copy_in().path();
  if (first.has_copy_out()) return "path " + first.copy_out().path();
  const std::string& user = first.exec().user();
  return "program " + first.exec().command(0) + (user.empty() ? "" : " as " + user);
}

}  // namespace

Result<TaskCall> OpenTaskStream(Api& api,
                                BidiStreamMethod<TaskStreamRequest, TaskStreamResponse> method,
                                TaskStreamRequest first) {
  const std::optional<TaskContainer> own = FindOwnTask(api, first.task_id());
  if (!own && !api.manager.active()) {
    return Status(Code::kNotFound, "this node no longer has task " + first.task_id());
  }
  if (!own) return api.manager.Open(method, std::move(first));
  Status status = task_link::CheckFirstRequest(first, first.start_case());
  if (status.ok()) status = own->CheckIsRunning();
  if (!first.has_stat_path())
    RecordTaskCall(api, *own->task, std::string(method.name()), AuditMessageOf(first), status);
  SWARM_RETURN_IF_ERROR(status);
  TaskCall stream(api.own.tasks->OpenStream());
  stream.Send(std::move(first));
  return stream;
}

}  // namespace swarm::dockerapi
