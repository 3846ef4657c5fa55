#include "wait/observer.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

#include "constraint/silence.h"
#include "service/up_to_date.h"

namespace swarm::ctl {
namespace {

using namespace std::chrono_literals;
using google::protobuf::util::MessageDifferencer;

constexpr Duration kAskNodesAgain = 2s;

// Reports may come later than what was asked for.
template <class Object>
bool IsNews(const Object& reported, const Object& known) {
  return reported.meta().version().index() > known.meta().version().index();
}

bool WantSame(const pb::Service& a, const pb::Service& b) {
  return a.spec_version().index() == b.spec_version().index() &&
         MessageDifferencer::Equals(a.spec(), b.spec());
}

// A node that is down may be the reason why a task does not stop. And if its tasks are kept, no
// standby shows that for those that are global or may not be restarted.
bool DependsOnNodes(const Observation& seen) {
  return std::ranges::any_of(seen.tasks, [](const pb::Task& t) {
    const pb::TaskState state = t.status().state();
    if (t.desired_state() > pb::COMPLETE) return state <= pb::RUNNING;
    if (t.desired_state() == pb::COMPLETE)
      return state == pb::RUNNING && constraint::NeverRestarts(t.spec());
    if (t.desired_state() != pb::RUNNING) return constraint::IsStandby(t);
    return constraint::IsStandby(t) || (t.slot() == 0 && state == pb::STARTING) ||
           (state == pb::RUNNING && constraint::LimitsRestarts(t.spec()));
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
  SWARM_ASSIGN_OR_RETURN(auto found,
                         client.Call<pb::ListServicesResponse>("ListServices", request));
  for (pb::Service& service : *found.mutable_services()) {
    Observation& seen = (*out)[service.id()];
    seen.service = std::move(service);
  }
  filters.set_up_to_date(true);
  SWARM_ASSIGN_OR_RETURN(const auto current, ListTasks(client, filters));
  for (const pb::Task& task : current) {
    const auto seen = out->find(task.service_id());
    if (seen != out->end()) seen->second.up_to_date.insert(task.id());
  }
  filters.set_up_to_date(false);
  SWARM_ASSIGN_OR_RETURN(auto tasks, ListTasks(client, filters));
  for (pb::Task& task : tasks) {
    const auto seen = out->find(task.service_id());
    if (seen != out->end()) seen->second.tasks.push_back(std::move(task));
  }
  return Status::Ok();
}

}  // namespace

Result<std::set<std::string>> DownNodes(Client& client) {
  SWARM_ASSIGN_OR_RETURN(const auto nodes,
                         client.Call<pb::ListNodesResponse>("ListNodes", pb::ListNodesRequest()));
  std::set<std::string> out;
  for (const pb::Node& node : nodes.nodes()) {
    if (node.status().state() == pb::NodeStatus::DOWN) out.insert(node.id());
  }
  return out;
}

Result<std::map<std::string, Observation>> ObserveAll(Client& client,
                                                      const std::vector<std::string>& ids) {
  // A manager compares each object that it finds with each ID of the filter.
  constexpr std::size_t kBatch = 100;
  std::map<std::string, Observation> out;
  for (std::size_t at = 0; at < ids.size(); at += kBatch) {
    const auto batch = std::span(ids).subspan(at, std::min(kBatch, ids.size() - at));
    SWARM_RETURN_IF_ERROR(ObserveBatch(client, batch, &out));
  }
  std::optional<std::set<std::string>> down;
  for (auto& [id, seen] : out) {
    if (!DependsOnNodes(seen)) continue;
    if (!down) {
      SWARM_ASSIGN_OR_RETURN(down, DownNodes(client));
    }
    seen.down_nodes = *down;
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
  // A look that fails may have lost changes.
  const bool complete = std::exchange(complete_, false);
  SWARM_ASSIGN_OR_RETURN(const Feed::News news, feed_.Take());
  if (!complete || news.anew || !listens()) SWARM_RETURN_IF_ERROR(AskForAll());
  for (const auto& [event, at] : news.changes) {
    if (!listens()) break;
    if (event.object().has_service()) SWARM_RETURN_IF_ERROR(ApplyToService(event));
    if (event.object().has_task()) SWARM_RETURN_IF_ERROR(ApplyToTask(event));
  }
  complete_ = true;
  SWARM_RETURN_IF_ERROR(AskForDownNodes());
  return &seen_;
}

Status Observer::ApplyToService(const pb::WatchMessage::Event& event) {
  if (removed_) return Status::Ok();
  if (event.action() == pb::WATCH_ACTION_REMOVE) {
    return {Code::kNotFound, "service " + id_ + " not found"};
  }
  const pb::Service& service = event.object().service();
  if (!IsNews(service, seen_.service)) return Status::Ok();
  const bool same = WantSame(service, seen_.service);
  seen_.service = service;
  if (same) return Status::Ok();
  nodes_.clear();
  for (const pb::Task& task : seen_.tasks) SWARM_RETURN_IF_ERROR(Compare(task));
  return Status::Ok();
}

Status Observer::ApplyToTask(const pb::WatchMessage::Event& event) {
  const pb::Task& task = event.object().task();
  const auto place = places_.find(task.id());
  if (event.action() == pb::WATCH_ACTION_REMOVE) {
    if (place == places_.end()) return Status::Ok();
    places_[seen_.tasks.back().id()] = place->second;
    std::swap(seen_.tasks[place->second], seen_.tasks.back());
    seen_.tasks.pop_back();
    seen_.up_to_date.erase(task.id());
    places_.erase(task.id());
    return Status::Ok();
  }
  if (place == places_.end()) {
    places_[task.id()] = seen_.tasks.size();
    seen_.tasks.push_back(task);
  } else if (IsNews(task, seen_.tasks[place->second])) {
    seen_.tasks[place->second] = task;
  } else {
    return Status::Ok();
  }
  return Compare(task);
}

Status Observer::AskForAll() {
  Observation out;
  pb::ListTasksRequest::Filters filters;
  filters.add_service_ids(id_);
  if (!removed_) {
    pb::GetServiceRequest get;
    get.set_service_id(id_);
    SWARM_ASSIGN_OR_RETURN(auto got, client_.Call<pb::GetServiceResponse>("GetService", get));
    out.service = std::move(*got.mutable_service());
    filters.set_up_to_date(true);
    SWARM_ASSIGN_OR_RETURN(const auto current, ListTasks(client_, filters));
    for (const pb::Task& task : current) out.up_to_date.insert(task.id());
    filters.set_up_to_date(false);
  }
  SWARM_ASSIGN_OR_RETURN(out.tasks, ListTasks(client_, filters));
  out.down_nodes = std::move(seen_.down_nodes);
  seen_ = std::move(out);
  places_.clear();
  for (std::size_t i = 0; i < seen_.tasks.size(); ++i) places_[seen_.tasks[i].id()] = i;
  return Status::Ok();
}

Status Observer::AskForDownNodes() {
  const bool any = DependsOnNodes(seen_);
  const SteadyTime now = clock_();
  if (any && listens() && nodes_asked_ && now - *nodes_asked_ < kAskNodesAgain) return Status::Ok();
  seen_.down_nodes.clear();
  if (!any) return Status::Ok();
  nodes_asked_ = now;
  SWARM_ASSIGN_OR_RETURN(seen_.down_nodes, DownNodes(client_));
  return Status::Ok();
}

Status Observer::Compare(const pb::Task& message) {
  if (removed_) return Status::Ok();
  const Task task = TaskFromProto(message);
  bool current = services::IsUpToDate(seen_.service, task, nullptr);
  // Constraints may differ as long as the node meets those of today.
  const auto& wanted = seen_.service.spec().task().placement();
  if (!current && !MessageDifferencer::Equals(wanted, message.spec().placement())) {
    SWARM_ASSIGN_OR_RETURN(const pb::Node* node, NodeOf(message));
    current = node != nullptr && services::IsUpToDate(seen_.service, task, node);
  }
  if (current) {
    seen_.up_to_date.insert(message.id());
  } else {
    seen_.up_to_date.erase(message.id());
  }
  return Status::Ok();
}

// Null when there is none.
Result<const pb::Node*> Observer::NodeOf(const pb::Task& task) {
  if (task.node_id().empty()) return nullptr;
  const auto known = nodes_.find(task.node_id());
  if (known != nodes_.end()) return known->second ? &*known->second : nullptr;
  pb::GetNodeRequest request;
  request.set_node_id(task.node_id());
  auto response = client_.Call<pb::GetNodeResponse>("GetNode", request);
  const bool gone = !response.ok() && response.status().code() == Code::kNotFound;
  if (!response.ok() && !gone) return response.status();
  std::optional<pb::Node>& node = nodes_[task.node_id()];
  if (!gone) node = std::move(*response->mutable_node());
  return node ? &*node : nullptr;
}

}  // namespace swarm::ctl
