#include "compose_commands/containers.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <functional>
#include <map>
#include <tuple>
#include <utility>

#include "compose_commands/container_names.h"
#include "convert/conversion.h"
#include "output/words.h"
#include "wait/observer.h"

namespace swarm::ctl {
namespace {

// During an update, the old task stands for the replica until the new task is ready.
auto ClaimToReplica(const pb::Task& task) {
  return std::tuple(task.status().state() == pb::RUNNING,
                    model::ContainerStateOf(task, false) == model::ContainerState::kRunning,
                    ToWallTime(task.meta().created_at()));
}

bool HaveSameDefinition(const pb::Task& a, const pb::Task& b) {
  google::protobuf::util::MessageDifferencer differencer;
  // A restart raises this number.
  differencer.IgnoreField(pb::TaskSpec::descriptor()->FindFieldByName("force_update"));
  return differencer.Compare(a.spec(), b.spec());
}

ComposeContainer ContainerOfReplica(const pb::Service& service, std::vector<pb::Task> tasks) {
  std::ranges::sort(tasks, std::greater(), ClaimToReplica);
  const auto other = std::ranges::find_if(
      tasks, [&tasks](const pb::Task& task) { return !HaveSameDefinition(task, tasks.front()); });
  ComposeContainer out;
  out.service = &service;
  out.was_recreated = other != tasks.end();
  tasks.erase(other, tasks.end());
  // A crash loop that is stopped ends with a task that never had a container.
  const pb::TaskStatus& last = tasks.front().status();
  if (tasks.size() > 1 && last.state() == pb::SHUTDOWN && !last.has_container())
    tasks.erase(tasks.begin());
  out.tasks = std::move(tasks);
  out.name = ContainerName(out.task());
  return out;
}

bool IsPreStartStep(const pb::Service& service, const std::vector<pb::Service>& all) {
  const model::Service step = model::Of(service);
  std::string mark = convert::KeyOfPreStartStep("", 0);
  mark.pop_back();
  const std::size_t at = step.name().rfind(mark);
  return step.IsJob() && at != std::string::npos &&
         std::ranges::contains(all, step.name().substr(0, at),
                               [](const pb::Service& one) { return model::Of(one).name(); });
}

}  // namespace

const std::string& ComposeContainer::id() const {
  const std::string& own = (IsRestarting() ? tasks[1] : task()).status().container().container_id();
  return own.empty() ? task().id() : own;
}

bool ComposeContainer::IsRestarting() const {
  if (state() != model::ContainerState::kCreated || tasks.size() < 2) return false;
  const pb::TaskState end = tasks[1].status().state();
  return end == pb::FAILED || (end == pb::COMPLETE && !model::Of(*service).IsJob());
}

std::string_view ComposeContainer::StateWord() const {
  return IsRestarting() ? "restarting" : model::WordOf(state());
}

bool HasFailedToStart(const pb::TaskStatus& status) {
  if (status.container().exit_code() != 0) return false;
  return status.state() == pb::REJECTED ||
         (status.state() == pb::FAILED && !status.has_container());
}

std::vector<ComposeContainer> ContainersOf(const std::vector<pb::Service>& services,
                                           std::vector<pb::Task> tasks) {
  std::map<std::string_view, const pb::Service*> by_id;
  for (const pb::Service& service : services) by_id[service.id()] = &service;
  // A replica is a slot, or a node if the service is global.
  std::map<std::tuple<std::string, std::uint64_t, std::string>, std::vector<pb::Task>> replicas;
  for (pb::Task& task : tasks) {
    const auto service = by_id.find(task.service_id());
    const bool is_gone = task.desired_state() == pb::REMOVE && task.status().state() != pb::RUNNING;
    if (service == by_id.end() || is_gone) continue;
    const bool is_global = model::Of(*service->second).IsGlobal();
    auto& same = replicas[{task.service_id(), task.slot(), is_global ? task.node_id() : ""}];
    same.push_back(std::move(task));
  }
  std::vector<ComposeContainer> out;
  out.reserve(replicas.size());
  for (auto& [place, same] : replicas)
    out.push_back(ContainerOfReplica(*by_id[std::get<0>(place)], std::move(same)));
  std::ranges::stable_sort(out, {}, &ComposeContainer::name);
  return out;
}

Result<std::vector<pb::Task>> TasksOfServices(Client& client,
                                              const std::vector<pb::Service>& services) {
  // An empty filter would match every task.
  if (services.empty()) return std::vector<pb::Task>();
  pb::ListTasksRequest::Filters filters;
  for (const pb::Service& service : services) filters.add_service_ids(service.id());
  return ListTasks(client, filters);
}

Result<std::vector<ComposeContainer>> ListContainers(Client& client,
                                                     const std::vector<pb::Service>& services) {
  SWARM_ASSIGN_OR_RETURN(std::vector<pb::Task> tasks, TasksOfServices(client, services));
  std::vector<ComposeContainer> out = ContainersOf(services, std::move(tasks));
  std::erase_if(out, [&](const auto& one) { return IsPreStartStep(*one.service, services); });
  if (out.empty()) return out;
  const auto nodes = AllNodes(client);
  if (!nodes.ok()) return out;
  for (ComposeContainer& one : out) {
    const auto node = nodes->find(one.task().node_id());
    one.node_is_down =
        node != nodes->end() && node->second->status().state() == pb::NodeStatus::DOWN;
  }
  return out;
}

}  // namespace swarm::ctl
