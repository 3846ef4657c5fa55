#include "streams/task_choice.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "cli/errors.h"
#include "manager/resolve.h"
#include "model/compose_view.h"
#include "model/service.h"
#include "stacks/short_names.h"
#include "wait/observer.h"

namespace swarm::ctl {
namespace {

Result<std::vector<pb::Task>> AtLeastOneTaskOf(Invocation& run, const pb::Service& service) {
  auto tasks = RunningTasksOf(run, service);
  if (!tasks.ok() || !tasks->empty()) return tasks;
  const std::string& name = service.spec().annotations().name();
  const std::int64_t index = run.flags.Int("index");
  return Status(Code::kFailedPrecondition,
                "service " + name + " has no running task" +
                    (index > 0 ? " with the index " + std::to_string(index) : "") +
                    "\nhint: see why with `swarmctl service ps " + name + "`");
}

// The tasks of a global service have no slots, so they are numbered in their order.
void KeepReplica(std::uint64_t index, const pb::Service& service, std::vector<pb::Task>* tasks) {
  if (!model::Of(service).IsGlobal()) {
    std::erase_if(*tasks,
                  [index](const pb::Task& task) { return model::NumberInCompose(task) != index; });
  } else if (index > tasks->size()) {
    tasks->clear();
  } else {
    *tasks = {tasks->at(index - 1)};
  }
}

}  // namespace

FlagSpec IndexFlag() {
  return {"index", 0, FlagKind::kInt, "", "Number of the service's replica, from 1"};
}

Result<std::vector<pb::Task>> RunningTasksOf(Invocation& run, const pb::Service& service) {
  const std::int64_t index = run.flags.Int("index");
  if (index < 0) return Bad("--index counts replicas from 1");
  pb::ListTasksRequest::Filters filters;
  filters.add_service_ids(service.id());
  SWARM_ASSIGN_OR_RETURN(auto tasks, ListTasks(run.client, filters));
  // Accept STARTING too: a task stays in that state until its health check passes, and the user may
  // want to debug it then.
  std::erase_if(tasks, [](const pb::Task& task) {
    const pb::TaskState state = task.status().state();
    return task.desired_state() > pb::COMPLETE || (state != pb::RUNNING && state != pb::STARTING);
  });
  const auto nodes = tasks.size() > 1 ? AllNodes(run.client) : task_counts::Nodes();
  std::ranges::sort(tasks, {}, [&nodes](const pb::Task& task) {
    return std::tuple(nodes.ok() && nodes->contains(task.node_id()) &&
                          nodes->at(task.node_id())->status().state() == pb::NodeStatus::DOWN,
                      task.status().state() != pb::RUNNING, task.slot(), task.node_id());
  });
  if (index > 0) KeepReplica(static_cast<std::uint64_t>(index), service, &tasks);
  return tasks;
}

Result<std::vector<pb::Task>> FindTasksToEnter(Invocation& run, const std::string& text) {
  const auto service = FindNamedService(run, text, Purpose::kChange);
  if (service.ok()) return AtLeastOneTaskOf(run, *service);
  const Code code = service.status().code();
  if (code == Code::kUnavailable || code == Code::kDeadlineExceeded) return service.status();
  const auto task = FindNamedTask(run, text, Purpose::kShow);
  if (task.ok() && run.flags.Int("index") != 0) return Bad("--index needs a service, not a task");
  if (task.ok()) return std::vector{*task};
  if (task.status().code() != Code::kNotFound) return task.status();
  if (code != Code::kNotFound) return service.status();
  SWARM_ASSIGN_OR_RETURN(const auto of_stack, FindServiceByShortName(run, text));
  if (of_stack) return AtLeastOneTaskOf(run, *of_stack);
  return Status(Code::kNotFound, "no service or task is named " + text +
                                     "\nhint: see `swarmctl service ls` and `swarmctl task ls`");
}

Result<pb::Task> FindTaskToEnter(Invocation& run, const std::string& text) {
  SWARM_ASSIGN_OR_RETURN(auto tasks, FindTasksToEnter(run, text));
  return std::move(tasks.front());
}

}  // namespace swarm::ctl
