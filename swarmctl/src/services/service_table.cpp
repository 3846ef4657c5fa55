#include "services/service_table.h"

#include <algorithm>
#include <map>

#include "constraint/completion.h"
#include "services/service_summary.h"
#include "storage/local_volumes.h"
#include "storage/volume_notices.h"
#include "tasks/task_counts.h"

namespace swarm::ctl {

namespace {

std::string ModeOf(const pb::ServiceSpec& spec) {
  return spec.has_global()           ? "global"
         : spec.has_replicated_job() ? "replicated-job"
         : spec.has_global_job()     ? "global-job"
                                     : "replicated";
}

std::string PortsOf(const pb::Service& service) {
  std::vector<std::string> out;
  for (const pb::PortConfig& port : service.endpoint().ports()) {
    const std::string published =
        port.published_port() == 0 ? "" : "*:" + std::to_string(port.published_port()) + "->";
    out.push_back(published + std::to_string(port.target_port()) + "/" +
                  ToLower(pb::PortConfig::Protocol_Name(port.protocol())));
  }
  return Join(out, ", ");
}

// Managers count completed tasks only for jobs.
Status CountCompletedSlots(Client& client, const pb::ListServicesResponse& found,
                           std::map<std::string, TaskCounts>* counts) {
  pb::ListTasksRequest::Filters lacking;
  for (const pb::Service& service : found.services()) {
    if ((*counts)[service.id()].running < service.spec().replicated().replicas() &&
        constraint::MayComplete(service.spec().annotations())) {
      lacking.add_service_ids(service.id());
    }
  }
  if (lacking.service_ids().empty()) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(auto tasks, ListTasks(client, lacking));
  std::map<std::string, std::vector<pb::Task>> by_service;
  for (pb::Task& task : tasks) by_service[task.service_id()].emplace_back().Swap(&task);
  for (const pb::Service& service : found.services()) {
    (*counts)[service.id()].completed += CompletedSlots(service, by_service[service.id()]);
  }
  return Status::Ok();
}

}  // namespace

Status ShowServices(Invocation& run, Form form, pb::ListServicesResponse found) {
  SortByName(found.mutable_services());
  std::map<std::string, TaskCounts> counts;
  if (form == Form::kText || form == Form::kTemplate) {
    SWARM_ASSIGN_OR_RETURN(counts, CountTasks(run.client, found.services()));
    SWARM_RETURN_IF_ERROR(CountCompletedSlots(run.client, found, &counts));
  }
  const bool any_ports = std::ranges::any_of(
      found.services(), [](const pb::Service& s) { return !s.endpoint().ports().empty(); });
  ShowObjects(run, form, found.services(), ListTable(),
              {"ID",
               "Name",
               "Image",
               "Replicas",
               {"Mode", Column::Use::kField},
               {"Ports", any_ports ? Column::Use::kShown : Column::Use::kField},
               {"Labels", Column::Use::kField},
               {"Tasks", Column::Use::kField}},
              [&counts, form](const pb::Service& service) {
                const pb::ServiceSpec& spec = service.spec();
                const TaskCounts& count = counts[service.id()];
                // Templates compare this field with the bare word.
                const bool bare = form == Form::kTemplate && spec.has_global();
                return std::vector<std::string>{service.id(),
                                                spec.annotations().name(),
                                                spec.task().container().image(),
                                                bare ? "global" : ReplicasText(service, count),
                                                ModeOf(spec),
                                                PortsOf(service),
                                                PairText(spec.annotations().labels(), ","),
                                                CountsText(service, count)};
              });
  if (form != Form::kText) return Status::Ok();
  constexpr std::size_t kMaxExplained = 100;
  std::vector<pb::Service> lacking;
  for (const pb::Service& service : found.services()) {
    const TaskCounts& count = counts[service.id()];
    const bool lacks = count.running + count.completed < service.spec().replicated().replicas() &&
                       MountsLocalVolume(service.spec().task());
    if (lacks && lacking.size() < kMaxExplained) lacking.push_back(service);
  }
  PrintVolumeFaults(run, lacking, true);
  return Status::Ok();
}

}  // namespace swarm::ctl
