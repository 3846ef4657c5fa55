#include "query.h"

#include <chrono>
#include <set>
#include <string_view>
#include <utility>

#include "model/stack.h"
#include "swarm/times.h"

namespace swarm::usage {
namespace {

constexpr double kNanosPerUnit = 1e9;

// A set, so that a request cannot multiply its cost by repeating IDs.
using IdSet = std::set<std::string_view>;

IdSet SetOf(const google::protobuf::RepeatedPtrField<std::string>& ids) {
  return {ids.begin(), ids.end()};
}

bool Selects(const IdSet& ids, std::string_view id) { return ids.empty() || ids.contains(id); }

void SetFigures(const Figures& figures, api::UsageFigures* out) {
  if (figures.cpus) out->set_cpus(*figures.cpus);
  if (figures.memory_bytes) out->set_memory_bytes(*figures.memory_bytes);
}

template <class Row>
void SetLimits(const pb::TaskSpec& spec, Row* out) {
  const pb::Resources& limits = spec.resources().limits();
  if (limits.nano_cpus() > 0) {
    out->set_cpu_limit(static_cast<double>(limits.nano_cpus()) / kNanosPerUnit);
  }
  if (limits.memory_bytes() > 0) {
    out->set_memory_limit_bytes(static_cast<std::uint64_t>(limits.memory_bytes()));
  }
}

void SetCounters(const TaskReport& report, api::UsageCounters* out) {
  out->set_cpu_nanoseconds(report.cpu_nanos);
  out->set_processes(report.processes);
  if (report.network_received_bytes)
    out->set_network_received_bytes(*report.network_received_bytes);
  if (report.network_sent_bytes) out->set_network_sent_bytes(*report.network_sent_bytes);
  if (report.disk_read_bytes) out->set_disk_read_bytes(*report.disk_read_bytes);
  if (report.disk_written_bytes) out->set_disk_written_bytes(*report.disk_written_bytes);
}

// Returns the objects with these IDs, or all objects if `ids` is empty.
template <class Object>
std::vector<std::shared_ptr<const Object>> Chosen(const View& view, const IdSet& ids) {
  std::vector<std::shared_ptr<const Object>> out;
  if (ids.empty()) {
    if (auto all = view.Find<Object>(By::All()); all.ok()) out = *std::move(all);
  }
  for (const std::string_view id : ids) {
    if (auto object = view.Get<Object>(id)) out.push_back(std::move(object));
  }
  return out;
}

}  // namespace

const Query::NodeState& Query::StateOf(const std::string& node_id) {
  const auto [entry, fresh] = nodes_.try_emplace(node_id);
  if (fresh) {
    const auto node = view_.Get<pb::Node>(node_id);
    entry->second.up = node && node->status().state() != pb::NodeStatus::DOWN;
    if (entry->second.up) entry->second.report = reports_.OfNode(node_id);
  }
  return entry->second;
}

void Query::VisitIfRunning(const Task& task, Visit& visit) {
  // A task without a service only holds an address for a standalone container.
  if (task.status.state != pb::RUNNING || task.service_id.empty()) return;
  const NodeState& node = StateOf(task.node_id);
  if (!node.up) return;
  const TaskReport* report = node.report != nullptr ? node.report->Find(task.id) : nullptr;
  visit(task, report != nullptr ? node.report : nullptr, report);
}

void Query::ForRunning(const By& tasks, Visit visit) {
  (void)view_.FindTasks(tasks, [&](const TaskPtr& task) {
    VisitIfRunning(*task, visit);
    return true;
  });
}

std::vector<TaskSample> Query::SamplesOf(const std::string& service_id) {
  std::vector<TaskSample> out;
  ForRunning(By::Service(service_id), [&out](const Task& task, const NodeReport* node,
                                             const TaskReport* report) {
    if (report == nullptr || !report->figures.memory_bytes) return;
    out.push_back({task.id, node->time, static_cast<double>(report->cpu_nanos) / kNanosPerUnit,
                   static_cast<double>(*report->figures.memory_bytes)});
  });
  return out;
}

void Query::SetHistory(const History& history, Duration step, api::UsageHistory* out) const {
  SetTimestamp(reports_.history_end(), out->mutable_end());
  out->set_step_milliseconds(static_cast<std::uint32_t>(step / std::chrono::milliseconds(1)));
  for (std::size_t i = 0; i < history.size(); ++i) {
    out->add_cpus(history[i].cpus);
    out->add_memory_bytes(history[i].memory_bytes);
  }
}

void Query::AddServices(const api::GetUsageRequest& request, Duration step,
                        api::GetUsageResponse* out) {
  for (const auto& service : Chosen<pb::Service>(view_, SetOf(request.service_ids()))) {
    std::string stack = model::StackOf(*service);
    if (!request.stack().empty() && stack != request.stack()) continue;
    api::ServiceUsage* row = out->add_services();
    row->set_service_id(service->id());
    row->set_name(service->spec().annotations().name());
    row->set_stack(std::move(stack));
    const TaskTotal total = reports_.TotalOfService(service->id());
    SetFigures(total.figures, row->mutable_usage());
    row->set_running_tasks(total.running);
    row->set_measured_tasks(total.measured);
    SetLimits(service->spec().task(), row);
    const History* history = request.history() ? reports_.HistoryOfService(service->id()) : nullptr;
    if (history != nullptr) SetHistory(*history, step, row->mutable_history());
  }
}

void Query::AddNodes(const api::GetUsageRequest& request, Duration step,
                     api::GetUsageResponse* out) {
  for (const auto& node : Chosen<pb::Node>(view_, SetOf(request.node_ids()))) {
    api::NodeUsage* row = out->add_nodes();
    row->set_node_id(node->id());
    row->set_hostname(node->description().hostname());
    const NodeState state = StateOf(node->id());
    if (state.report != nullptr) SetFigures(state.report->machine, row->mutable_machine());
    if (state.report != nullptr && state.report->disk) *row->mutable_disk() = *state.report->disk;
    const conditions::Messages held = reports_.ConditionsOf(*node);
    row->mutable_conditions()->insert(held.begin(), held.end());
    const TaskTotal total = reports_.TotalOfNode(node->id());
    if (state.up) SetFigures(total.figures, row->mutable_tasks());
    row->set_running_tasks(total.running);
    row->set_measured_tasks(total.measured);
    const pb::Resources& has = node->description().resources();
    if (has.nano_cpus() > 0) row->set_cpus(static_cast<double>(has.nano_cpus()) / kNanosPerUnit);
    if (has.memory_bytes() > 0)
      row->set_memory_bytes(static_cast<std::uint64_t>(has.memory_bytes()));
    const History* history = request.history() ? reports_.HistoryOfNode(node->id()) : nullptr;
    if (history != nullptr) SetHistory(*history, step, row->mutable_history());
  }
}

void Query::AddTasks(const api::GetUsageRequest& request, api::GetUsageResponse* out) {
  const IdSet services = SetOf(request.service_ids());
  const IdSet nodes = SetOf(request.node_ids());
  const auto add = [&](const Task& task, const NodeReport* node, const TaskReport* report) {
    if (!Selects(services, task.service_id) || !Selects(nodes, task.node_id)) return;
    // Prefer the service's current labels, because a task keeps those from its creation.
    const auto service = view_.Get<pb::Service>(task.service_id);
    std::string stack =
        model::StackOf(service ? service->spec().annotations() : *task.service_annotations);
    if (!request.stack().empty() && stack != request.stack()) return;
    api::TaskUsage* row = out->add_tasks();
    row->set_task_id(task.id);
    row->set_name(task.service_annotations->name() + "." +
                  (task.slot != 0 ? std::to_string(task.slot) : task.node_id));
    row->set_service_id(task.service_id);
    row->set_stack(std::move(stack));
    row->set_node_id(task.node_id);
    SetLimits(*task.spec, row);
    if (report == nullptr) return;
    SetFigures(report->figures, row->mutable_usage());
    SetCounters(*report, row->mutable_counters());
    SetTimestamp(node->wall_time, row->mutable_measured_at());
  };
  if (!request.task_ids().empty()) {
    Visit visit = add;
    for (const std::string_view id : SetOf(request.task_ids())) {
      if (const TaskPtr task = view_.GetTask(id)) VisitIfRunning(*task, visit);
    }
    return;
  }
  if (services.empty() && nodes.empty()) return ForRunning(By::All(), add);
  for (const std::string_view id : services.empty() ? nodes : services) {
    ForRunning(services.empty() ? By::Node(std::string(id)) : By::Service(std::string(id)), add);
  }
}

api::GetUsageResponse Query::Answer(const api::GetUsageRequest& request, Duration step) {
  api::GetUsageResponse out;
  if (request.services()) AddServices(request, step, &out);
  if (request.tasks()) AddTasks(request, &out);
  if (request.nodes()) AddNodes(request, step, &out);
  return out;
}

}  // namespace swarm::usage
