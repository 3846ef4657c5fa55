#include "tasks/task_container.h"

#include <chrono>
#include <utility>
#include <vector>

#include "engines/engines.h"
#include "images/images.h"
#include "model/compose_view.h"
#include "model/lifecycle.h"
#include "swarm/objects.h"
#include "swarmd/v1/task_lists.calls.h"

namespace swarm::dockerapi {
namespace {

constexpr std::size_t kTaskIdLength = 25;
constexpr std::size_t kEngineIdLength = 64;
// With a shorter prefix, the name of a service or an image would often match an ID by chance.
constexpr std::size_t kShortestIdPrefix = 4;
constexpr std::string_view kSimulatedPrefix = "sim-";

bool IsTaskIdPrefix(std::string_view text) {
  return !text.empty() && text.size() <= kTaskIdLength &&
         text.find_first_not_of("0123456789abcdefghijklmnopqrstuvwxyz") == text.npos;
}

bool IsEngineIdPrefix(std::string_view text) {
  return text.size() <= kEngineIdLength && text.find_first_not_of("0123456789abcdef") == text.npos;
}

// Returns the task ID, or task ID prefix, contained in a container's name or ID, or "".
std::string_view TaskIdIn(std::string_view text) {
  if (const std::size_t dot = text.rfind('.'); dot != text.npos) {
    text.remove_prefix(dot + 1);
    if (text.size() != kTaskIdLength) return {};
  } else if (text.starts_with(kSimulatedPrefix)) {
    text.remove_prefix(kSimulatedPrefix.size());
  }
  return IsTaskIdPrefix(text) ? text : std::string_view();
}

// Returns a superset of the tasks that `name` could match.
Async<Result<std::shared_ptr<const pb::ListTasksResponse>>> CandidatesFor(Manager& manager,
                                                                          const std::string& name) {
  pb::ListTasksRequest list;
  if (IsEngineIdPrefix(name)) {
    swarmd::v1::ListTasksOfContainerRequest request;
    request.set_id_prefix(name);
    const auto found =
        co_await manager.Call(swarmd::v1::TaskLists::kListTasksOfContainer, std::move(request));
    // A Docker Engine lacks this call. If one leads, list all tasks below.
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
    // Copy the task, so that an open stream does not keep the whole list alive.
    one.task = std::make_shared<const pb::Task>(task);
    found->push_back(std::move(one));
  }
  co_return Status::Ok();
}

std::vector<TaskContainer> OwnTasksCalled(const Api& api, const std::string& name) {
  if (!AsksAgent(api)) return {};
  const bool is_id = !name.contains('.');
  std::vector<TaskContainer> found =
      api.own.Containers(is_id ? std::string_view(name) : TaskIdIn(name));
  std::erase_if(found, [&name, shown = ShownTasks(api)](const TaskContainer& one) {
    return !shown.Contains(*one.task) || (!one.id().starts_with(name) && one.Name() != name);
  });
  return found;
}

Status NoSuchContainer(const Api& api, const std::string& name) {
  std::string text = "No such container: " + name;
  if (!api.manager.active()) text += ". Only a manager finds the tasks of other nodes";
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
  model::AddComposeLabels(*task, &labels);
  if (image) labels.insert(image->labels.begin(), image->labels.end());
  labels["com.docker.swarm.task"] = "";
  labels["com.docker.swarm.task.id"] = task->id();
  labels["com.docker.swarm.task.name"] = Name();
  labels["com.docker.swarm.node.id"] = task->node_id();
  labels["com.docker.swarm.service.id"] = task->service_id();
  labels["com.docker.swarm.service.name"] = task->service_annotations().name();
  return labels;
}

TaskContainer::State TaskContainer::state() const {
  return model::ContainerStateOf(*task, NodeIsDown());
}

const char* TaskContainer::StateWord() const { return model::WordOf(state()); }

std::string_view TaskContainer::Health() const {
  return model::ContainerHealth(*task, state(), model::HasHealthCheck(task->spec()));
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

Status TaskContainer::CheckIsRunning() const {
  if (state() == State::kRunning) return Status::Ok();
  return {Code::kFailedPrecondition, "container " + id() + " is not running"};
}

ShownTasks::ShownTasks(const Api& api) {
  if (const auto self = api.own.node(); self && api.engines.own()) engine_nodes_.insert(self->id());
  for (const EnginePtr& engine : api.engines.Ready()) engine_nodes_.insert(engine->node_id());
}

bool ShownTasks::Contains(const pb::Task& task) const {
  const std::string& id = task.status().container().container_id();
  if (id.empty() || !task.spec().has_container()) return false;
  return id.size() != kEngineIdLength || !engine_nodes_.contains(task.node_id());
}

bool AsksAgent(const Api& api) {
  return api.own.tasks != nullptr && api.caller.kind != access::Caller::Kind::kGrant;
}

bool ShowsTasks(const Api& api) {
  return api.manager.active() || (AsksAgent(api) && (api.own.node() || !api.engines.any()));
}

bool ShowsAllNodes(const Api& api) {
  return api.manager.active() &&
         (!AsksAgent(api) || api.caller.kind == access::Caller::Kind::kCertificate);
}

Status CheckAgentRuns(const Api& api) {
  if (api.own.node()) return Status::Ok();
  const Standing standing = api.membership.Look().standing;
  if (standing == Standing::kOutside) return Status::Ok();
  if (standing == Standing::kLocked || standing == Standing::kEntering) return NotManager(api);
  return {Code::kUnavailable,
          "this node's agent is not running, so its containers are not known. At a manager, "
          "`docker ps --filter node=NAME` lists those of any node"};
}

std::optional<TaskContainer> FindOwnTask(const Api& api, const std::string& task_id) {
  if (!AsksAgent(api)) return std::nullopt;
  for (const TaskContainer& one : api.own.Containers(task_id)) {
    if (one.task->id() == task_id) return one;
  }
  return std::nullopt;
}

TaskContainer WithStoredMeta(const Api& api, TaskContainer own) {
  const Store* store = api.manager.store();
  const TaskPtr stored = store != nullptr ? store->Read()->GetTask(own.task->id()) : nullptr;
  if (!stored) return own;
  pb::Task task = *own.task;
  *task.mutable_meta() = TaskToProto(*stored).meta();
  own.task = std::make_shared<const pb::Task>(std::move(task));
  return own;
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
  std::vector<TaskContainer> found = OwnTasksCalled(api, name);
  if (found.empty() && api.manager.active()) {
    SWARM_CO_RETURN_IF_ERROR(co_await AddTasksCalled(api, name, &found));
  } else if (found.empty()) {
    SWARM_CO_RETURN_IF_ERROR(CheckAgentRuns(api));
  }
  if (found.empty()) co_return NoSuchContainer(api, text);
  if (found.size() > 1) {
    co_return Status(Code::kInvalidArgument, "multiple IDs found with provided prefix: " + name);
  }
  TaskContainer container = std::move(found.front());
  if (container.own) co_return WithStoredMeta(api, std::move(container));
  const auto node = co_await Find<Nodes>(api.manager, container.task->node_id());
  if (node.ok()) container.node = *node;
  co_return container;
}

}  // namespace swarm::dockerapi
