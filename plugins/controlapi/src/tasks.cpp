// Reading and removing tasks.
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/long_lists.h"
#include "registrar.h"
#include "swarm/store_errors.h"
#include "swarmd/v1/task_lists.calls.h"
#include "swarmkit/v1/control.calls.h"
#include "task_counts/tally.h"
#include "task_summary.h"

namespace swarm::controlapi {
namespace {

using ContainerRequest = swarmd::v1::ListTasksOfContainerRequest;

constexpr std::size_t kShortestContainerPrefix = 4;
constexpr std::size_t kMostTasksOfContainer = 100;

Result<Payload> GetTask(const Backend& backend, const pb::GetTaskRequest& request) {
  if (request.task_id().empty()) return InvalidRequest();
  const TaskPtr task = backend.store().Read()->GetTask(request.task_id());
  if (!task) return NotFound("task", request.task_id());
  pb::GetTaskResponse response;
  TaskToProto(*task, response.mutable_task());
  return Payload::Of(std::move(response));
}

bool ReadsParts(const CallContextPtr& call) {
  return call && call->metadata().contains(base::kReadsPartsKey);
}

void ListTasks(const Backend& backend, const CallContextPtr& call, TaskLists::Request request,
               UnaryReply reply) {
  backend.task_lists().Answer(backend.store().Read(), std::move(request), ReadsParts(call),
                              std::move(reply));
}

void ListTasksInParts(const Backend& backend, TaskLists::Request request, ServerStreamPtr stream) {
  const bool with_size = ReadsParts(stream->context());
  backend.task_lists().Send(backend.store().Read(), std::move(request), with_size,
                            std::move(stream));
}

pb::ListTasksResponse TasksOfContainer(const std::string& prefix, const View& view,
                                       const task_counts::Tally& tally) {
  std::vector<TaskPtr> tasks = tally.WithContainer(prefix, kMostTasksOfContainer);
  // Our own executors name a container as its task, some with a word and a dash before that.
  const std::string of_task = prefix.substr(prefix.rfind('-') + 1);
  std::size_t candidates = tasks.size();
  (void)view.FindTasks(By::IdPrefix(of_task), [&](const TaskPtr& task) {
    if (candidates++ == kMostTasksOfContainer) return false;
    const std::string_view id =
        task->status.container ? task->status.container->container_id : std::string_view();
    if (id.starts_with(prefix) && id.ends_with(task->id)) tasks.push_back(task);
    return true;
  });
  pb::ListTasksResponse response;
  for (const TaskPtr& task : tasks) TaskToProto(*task, response.add_tasks());
  return response;
}

void ListTasksOfContainer(const Backend& backend, std::shared_ptr<const ContainerRequest> request,
                          UnaryReply reply) {
  if (request->id_prefix().size() < kShortestContainerPrefix) {
    return reply(
        Status(Code::kInvalidArgument,
               "id_prefix is too short; give at least 4 characters of the container's ID"));
  }
  backend.monitor().WhenCounted(
      [request = std::move(request), reply = std::move(reply)](const task_counts::Tally& tally,
                                                               const View& view, WallTime) mutable {
        reply(Payload::Of(TasksOfContainer(request->id_prefix(), view, tally)));
      });
}

void RemoveTask(Call call, std::shared_ptr<const pb::RemoveTaskRequest> request) {
  if (request->task_id().empty()) return call.reply(InvalidRequest());
  Transact(
      std::move(call),
      [request](Transaction& tx) {
        const Status status = tx.Delete(Table::kTask, request->task_id());
        if (store_errors::Is(status, store_errors::kNotExist)) {
          return NotFound("task", request->task_id());
        }
        return status;
      },
      [] { return Payload::Of(pb::RemoveTaskResponse()); });
}

}  // namespace

void RegisterTasks(Registrar& registrar) {
  registrar.Read(pb::Control::kGetTask, GetTask);
  registrar.Read(pb::Control::kListTasks, ListTasks);
  registrar.ReadInParts(swarmd::v1::TaskLists::kListTasksInParts, ListTasksInParts);
  registrar.Read(swarmd::v1::TaskLists::kListTasksOfContainer, ListTasksOfContainer);
  registrar.Read(swarmd::v1::TaskLists::kGetTaskSummary, GetTaskSummary);
  registrar.Write(pb::Control::kRemoveTask, RemoveTask);
}

}  // namespace swarm::controlapi
