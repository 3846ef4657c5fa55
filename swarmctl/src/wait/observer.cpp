#include "wait/observer.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <span>
#include <utility>

#include "model/service.h"
#include "slots/standbys.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

using namespace std::chrono_literals;
using google::protobuf::util::MessageDifferencer;

constexpr Duration kNodeListMaxAge = 2s;

TaskPtr SharedTask(const pb::Task& task) {
  return std::make_shared<const Task>(TaskFromProto(task));
}

// Returns whether judging the task requires knowing if its node is down. A down node may be the
// reason why a task does not stop. And a global or non-restartable task on a down node may still
// look alive, because it gets no standby task.
bool MayBeOnDownNode(const Task& task) {
  const pb::TaskState state = task.status.state;
  if (task.desired_state > pb::COMPLETE) return state <= pb::RUNNING;
  if (task.desired_state == pb::COMPLETE)
    return state == pb::RUNNING && model::RestartOf(*task.spec).never();
  if (task.desired_state != pb::RUNNING) return slots::IsStandby(task);
  return slots::IsStandby(task) || (task.slot == 0 && state == pb::STARTING) ||
         (state == pb::RUNNING && model::RestartOf(*task.spec).limited());
}

// The list of nodes is long, so it is fetched only if it can change the verdict.
bool DependsOnNodes(const Observation& seen) {
  const pb::ServiceSpec& spec = seen.service.spec();
  const bool per_node = model::Of(spec).IsGlobal();
  return std::ranges::any_of(seen.tasks, [&](const TaskPtr& task) {
    // A task with older constraints is up to date as long as its node meets the current
    // constraints.
    const bool is_placed_otherwise =
        task->spec_version != seen.service.spec_version().index() &&
        !MessageDifferencer::Equals(spec.task().placement(), task->spec->placement());
    // For a global service, an ended task counts as missing only if its node still suits the
    // service.
    return MayBeOnDownNode(*task) || is_placed_otherwise ||
           (per_node && task->status.state > pb::RUNNING);
  });
}

Status ObserveBatch(Client& client, std::span<const std::string> ids,
                    std::map<std::string, Observation>* out) {
  pb::ListServicesRequest request;
  pb::ListTasksRequest::Filters filters;
  for (const std::string& id : ids) {
    request.mutable_filters()->add_id_prefixes(id);
    filters.add_service_ids(id);
  }
  SWARM_ASSIGN_OR_RETURN(auto found, client.Call(pb::Control::kListServices, request));
  for (pb::Service& service : *found.mutable_services()) {
    Observation& seen = (*out)[service.id()];
    seen.service = std::move(service);
  }
  SWARM_ASSIGN_OR_RETURN(const auto tasks, ListTasks(client, filters));
  for (const pb::Task& task : tasks) {
    const auto seen = out->find(task.service_id());
    if (seen != out->end()) seen->second.tasks.push_back(SharedTask(task));
  }
  return Status::Ok();
}

}  // namespace

Result<task_counts::Nodes> AllNodes(Client& client) {
  SWARM_ASSIGN_OR_RETURN(const auto listed,
                         client.Call(pb::Control::kListNodes, pb::ListNodesRequest()));
  task_counts::Nodes out;
  for (const pb::Node& node : listed.nodes()) out[node.id()] = std::make_shared<pb::Node>(node);
  return out;
}

Result<std::map<std::string, Observation>> ObserveAll(Client& client,
                                                      const std::vector<std::string>& ids) {
  // Ask in batches, because a manager compares each object that it finds with each ID of the
  // filter.
  constexpr std::size_t kBatch = 100;
  std::map<std::string, Observation> out;
  for (std::size_t at = 0; at < ids.size(); at += kBatch) {
    const auto batch = std::span(ids).subspan(at, std::min(kBatch, ids.size() - at));
    SWARM_RETURN_IF_ERROR(ObserveBatch(client, batch, &out));
  }
  std::optional<task_counts::Nodes> nodes;
  for (auto& [id, seen] : out) {
    if (!DependsOnNodes(seen)) continue;
    if (!nodes) {
      SWARM_ASSIGN_OR_RETURN(nodes, AllNodes(client));
    }
    seen.nodes = *nodes;
  }
  return out;
}

Observer::Observer(Client& client, std::function<SteadyTime()> clock, std::string service_id,
                   bool removed)
    : client_(client),
      clock_(std::move(clock)),
      id_(std::move(service_id)),
      removed_(removed),
      feed_(client, {.kinds = {"service", "task"}, .service_id = id_}, [] { return WallTime(); }) {}

Result<const Observation*> Observer::Look() {
  // If this call fails, changes may be lost, so the next call must fetch everything.
  const bool complete = std::exchange(complete_, false);
  SWARM_ASSIGN_OR_RETURN(const Feed::News news, feed_.Take());
  if (!complete || news.anew || !listens()) SWARM_RETURN_IF_ERROR(AskForAll());
  for (const auto& [event, at] : news.changes) {
    if (!listens()) break;
    if (event.object().has_service()) SWARM_RETURN_IF_ERROR(ApplyToService(event));
    if (event.object().has_task()) ApplyToTask(event);
  }
  complete_ = true;
  SWARM_RETURN_IF_ERROR(AskForNodes());
  return &seen_;
}

Status Observer::ApplyToService(const pb::WatchMessage::Event& event) {
  if (removed_) return Status::Ok();
  if (event.action() == pb::WATCH_ACTION_REMOVE) {
    return {Code::kNotFound, "service " + id_ + " not found"};
  }
  const pb::Service& service = event.object().service();
  // An event may be older than the service that was last fetched.
  if (service.meta().version().index() > seen_.service.meta().version().index())
    seen_.service = service;
  return Status::Ok();
}

void Observer::ApplyToTask(const pb::WatchMessage::Event& event) {
  const pb::Task& task = event.object().task();
  const auto place = task_indices_.find(task.id());
  if (event.action() == pb::WATCH_ACTION_REMOVE) {
    if (place == task_indices_.end()) return;
    task_indices_[seen_.tasks.back()->id] = place->second;
    std::swap(seen_.tasks[place->second], seen_.tasks.back());
    seen_.tasks.pop_back();
    task_indices_.erase(task.id());
  } else if (place == task_indices_.end()) {
    task_indices_[task.id()] = seen_.tasks.size();
    seen_.tasks.push_back(SharedTask(task));
  } else if (task.meta().version().index() > seen_.tasks[place->second]->version) {
    seen_.tasks[place->second] = SharedTask(task);
  }
}

Status Observer::AskForAll() {
  if (!removed_) {
    pb::GetServiceRequest get;
    get.set_service_id(id_);
    SWARM_ASSIGN_OR_RETURN(auto got, client_.Call(pb::Control::kGetService, get));
    seen_.service = std::move(*got.mutable_service());
  }
  pb::ListTasksRequest::Filters filters;
  filters.add_service_ids(id_);
  SWARM_ASSIGN_OR_RETURN(const auto tasks, ListTasks(client_, filters));
  seen_.tasks.clear();
  task_indices_.clear();
  for (const pb::Task& task : tasks) {
    task_indices_[task.id()] = seen_.tasks.size();
    seen_.tasks.push_back(SharedTask(task));
  }
  return Status::Ok();
}

Status Observer::AskForNodes() {
  if (!DependsOnNodes(seen_)) {
    seen_.nodes.clear();
    nodes_listed_at_.reset();
    return Status::Ok();
  }
  const SteadyTime now = clock_();
  if (listens() && nodes_listed_at_ && now - *nodes_listed_at_ < kNodeListMaxAge)
    return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(seen_.nodes, AllNodes(client_));
  nodes_listed_at_ = now;
  return Status::Ok();
}

}  // namespace swarm::ctl
