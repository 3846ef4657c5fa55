#include "tasks/task_container.h"

#include <chrono>
#include <utility>
#include <vector>

#include "engines/engines.h"
#include "rights/client.h"
#include "swarm/objects.h"
#include "swarmd/v1/task_lists.pb.h"

namespace swarm::dockerapi {
namespace {

constexpr std::size_t kTaskIdLength = 25;
constexpr std::size_t kEngineIdLength = 64;
// With fewer characters, the name of a service or an image would often fit a task by chance.
constexpr std::size_t kShortestIdPrefix = 4;
constexpr std::string_view kSimulatedPrefix = "sim-";

bool IsTaskIdPrefix(std::string_view text) {
  return !text.empty() && text.size() <= kTaskIdLength &&
         text.find_first_not_of("0123456789abcdefghijklmnopqrstuvwxyz") == text.npos;
}

bool IsEngineIdPrefix(std::string_view text) {
  return text.size() <= kEngineIdLength && text.find_first_not_of("0123456789abcdef") == text.npos;
}

// Returns the beginning of the task's ID that a container's name or ID holds, or nothing.
std::string_view TaskIdIn(std::string_view text) {
  if (const std::size_t dot = text.rfind('.'); dot != text.npos) {
    text.remove_prefix(dot + 1);
    if (text.size() != kTaskIdLength) return {};
  } else if (text.starts_with(kSimulatedPrefix)) {
    text.remove_prefix(kSimulatedPrefix.size());
  }
  return IsTaskIdPrefix(text) ? text : std::string_view();
}

// Returns some tasks, among them those that `name` means.
Async<Result<std::shared_ptr<const pb::ListTasksResponse>>> CandidatesFor(Manager& manager,
                                                                          const std::string& name) {
  pb::ListTasksRequest list;
  if (IsEngineIdPrefix(name)) {
    swarmd::v1::ListTasksOfContainerRequest request;
    request.set_id_prefix(name);
    const auto found = co_await manager.Call<pb::ListTasksResponse>(
        "/swarmd.v1.TaskLists/ListTasksOfContainer", std::move(request));
    // A Docker Engine or an earlier release has no index of containers, and lists all tasks.
    if (found.status().code() != Code::kUnimplemented) co_return found;
  } else {
    list.mutable_filters()->add_id_prefixes(std::string(TaskIdIn(name)));
  }
  co_return co_await List<Tasks>(manager, std::move(list));
}

Async<Status> AddTasksCalled(Api& api, const std::string& name, std::vector<TaskContainer>* found) {
  Manager manager = ManagerForContainers(api);
  SWARM_CO_ASSIGN_OR_RETURN(const auto listed, co_await CandidatesFor(manager, name));
  const ShownTasks shown(api);
  for (const pb::Task& task : listed->tasks()) {
    if (!shown.Contains(task)) continue;
    TaskContainer one{ObjectPtr<Tasks>(listed, &task), nullptr};
    if (!one.id().starts_with(name) && one.Name() != name) continue;
    // An open stream must not keep the whole list.
    one.task = std::make_shared<const pb::Task>(task);
    found->push_back(std::move(one));
  }
  co_return Status::Ok();
}

Status NoSuchContainer(const Api& api, const std::string& name) {
  std::string text = "No such container: " + name;
  if (IsAdmin(api.caller) && !api.engines.any()) {
    text.append(". No task has it, and ").append(kNoEngine);
  }
  return {Code::kNotFound, text};
}

}  // namespace

std::string TaskContainer::Name() const {
  const std::string slot = task->slot() != 0 ? std::to_string(task->slot()) : task->node_id();
  const std::string& service = task->service_annotations().name();
  return (service.empty() ? "task" : service + "." + slot) + "." + task->id();
}

std::map<std::string, std::string> TaskContainer::Labels() const {
  std::map<std::string, std::string> labels(spec().labels().begin(), spec().labels().end());
  for (const auto& [key, value] : task->annotations().labels()) labels[key] = value;
  labels["com.docker.swarm.task"] = "";
  labels["com.docker.swarm.task.id"] = task->id();
  labels["com.docker.swarm.task.name"] = Name();
  labels["com.docker.swarm.node.id"] = task->node_id();
  labels["com.docker.swarm.service.id"] = task->service_id();
  labels["com.docker.swarm.service.name"] = task->service_annotations().name();
  return labels;
}

TaskContainer::State TaskContainer::state() const {
  const pb::TaskState observed = task->status().state();
  if (observed == pb::ORPHANED) return State::kDead;
  if (observed > pb::RUNNING) return State::kExited;
  // A task starts until its first health check has passed.
  if (observed < pb::RUNNING && task->status().container().pid() == 0) return State::kCreated;
  return NodeIsDown() ? State::kDead : State::kRunning;
}

const char* TaskContainer::StateWord() const {
  constexpr const char* kWords[] = {"created", "running", "exited", "dead"};
  return kWords[static_cast<std::size_t>(state())];
}

std::string_view TaskContainer::Health() const {
  const auto& test = spec().healthcheck().test();
  if (test.empty() || test[0] == "NONE" || state() != State::kRunning) return "none";
  return task->status().state() == pb::RUNNING ? "healthy" : "starting";
}

const std::string& TaskContainer::NodeName() const {
  return node && !Nodes::NameOf(*node).empty() ? Nodes::NameOf(*node) : task->node_id();
}

Status TaskContainer::CheckNodeIsUp() const {
  if (!NodeIsDown()) return Status::Ok();
  return {Code::kUnavailable, "container " + Name() + " is on node " + NodeName() +
                                  ", which is down. `docker service ps " +
                                  task->service_annotations().name() + "` shows the other tasks"};
}

ShownTasks::ShownTasks(Api& api) {
  for (const EnginePtr& engine : api.engines.Ready()) engine_nodes_.insert(engine->node_id());
}

bool ShownTasks::Contains(const pb::Task& task) const {
  const std::string& id = task.status().container().container_id();
  if (id.empty() || !task.spec().has_container()) return false;
  return id.size() != kEngineIdLength || !engine_nodes_.contains(task.node_id());
}

Manager ManagerForContainers(const Api& api) {
  return api.engines.any() ? api.manager.WithTimeout(std::chrono::seconds(3)) : api.manager;
}

bool MayNameTaskContainer(std::string_view text) {
  return text.size() >= kShortestIdPrefix && (!TaskIdIn(text).empty() || IsEngineIdPrefix(text));
}

Async<Result<TaskContainer>> FindTaskContainer(Api& api, const std::string& text) {
  // Inspected containers have a slash before their names.
  const std::string name = text.starts_with('/') ? text.substr(1) : text;
  if (!MayNameTaskContainer(name)) co_return NoSuchContainer(api, text);
  std::vector<TaskContainer> found;
  SWARM_CO_RETURN_IF_ERROR(co_await AddTasksCalled(api, name, &found));
  if (found.empty()) co_return NoSuchContainer(api, text);
  if (found.size() > 1) {
    co_return Status(Code::kInvalidArgument, "multiple IDs found with provided prefix: " + name);
  }
  TaskContainer container = std::move(found.front());
  const auto node = co_await Find<Nodes>(api.manager, container.task->node_id());
  if (node.ok()) container.node = *node;
  co_return container;
}

}  // namespace swarm::dockerapi
