#include "tasks/task_counts.h"

#include "tasks/task_summary.h"

namespace swarm::ctl {
namespace {

using Services = google::protobuf::RepeatedPtrField<pb::Service>;
using Counts = std::map<std::string, TaskCounts>;

TaskCounts CountsOf(const pb::ListServiceStatusesResponse::ServiceStatus& status) {
  const std::uint64_t completed = status.completed_tasks();
  return {status.running_tasks(), completed, completed + status.desired_tasks(),
          status.desired_tasks()};
}

// For a manager that does not count by itself.
Result<Counts> CountOneByOne(Client& client, const Services& services) {
  std::map<std::string, const pb::Service*> by_id;
  for (const pb::Service& service : services) by_id[service.id()] = &service;
  SWARM_ASSIGN_OR_RETURN(const auto tasks, ListTasks(client, {}));
  Counts out;
  for (const pb::Task& task : tasks) {
    const auto service = by_id.find(task.service_id());
    if (service == by_id.end()) continue;
    CountTask(*service->second, task, true, &out[task.service_id()]);
  }
  return out;
}

Result<Counts> CountAll(Client& client, const Services& services) {
  pb::ListServiceStatusesRequest request;
  for (const pb::Service& service : services) request.add_services(service.id());
  const auto counted = client.Call<pb::ListServiceStatusesResponse>("ListServiceStatuses", request);
  if (counted.status().code() == Code::kUnimplemented) return CountOneByOne(client, services);
  if (!counted.ok()) return counted.status();
  Counts out;
  for (const auto& status : counted->statuses()) out[status.service_id()] = CountsOf(status);
  return out;
}

// For a manager that counts the tasks of nodes that are down as running.
Result<Counts> CountWithoutSummary(Client& client, const Services& services) {
  SWARM_ASSIGN_OR_RETURN(Counts counts, CountAll(client, services));
  SWARM_ASSIGN_OR_RETURN(const auto nodes,
                         client.Call<pb::ListNodesResponse>("ListNodes", pb::ListNodesRequest()));
  pb::ListTasksRequest::Filters lost;
  for (const pb::Node& node : nodes.nodes()) {
    if (node.status().state() == pb::NodeStatus::DOWN) lost.add_node_ids(node.id());
  }
  if (lost.node_ids().empty()) return counts;
  SWARM_ASSIGN_OR_RETURN(const auto tasks, ListTasks(client, lost));
  for (const pb::Task& task : tasks) {
    const auto counted = counts.find(task.service_id());
    const bool told = task.status().state() == pb::RUNNING;
    if (told && counted != counts.end() && counted->second.running > 0) --counted->second.running;
  }
  return counts;
}

}  // namespace

Result<Counts> CountTasks(Client& client, const Services& services) {
  if (services.empty()) return Counts();
  swarmd::v1::GetTaskSummaryRequest request;
  for (const pb::Service& service : services) request.add_service_ids(service.id());
  const auto summary =
      client.CallService<swarmd::v1::GetTaskSummaryResponse>(kGetTaskSummary, request);
  if (summary.status().code() == Code::kUnimplemented) return CountWithoutSummary(client, services);
  if (!summary.ok()) return summary.status();
  Counts out;
  for (const auto& row : summary->services()) out[row.service_id()] = CountsOf(row);
  return out;
}

}  // namespace swarm::ctl
