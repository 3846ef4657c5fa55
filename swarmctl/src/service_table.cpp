#include "service_table.h"

#include <map>

#include "service_summary.h"
#include "task_counts.h"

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
                  Lower(pb::PortConfig::Protocol_Name(port.protocol())));
  }
  return Join(out, ", ");
}

}  // namespace

Status ShowServices(Invocation& run, Form form, pb::ListServicesResponse found) {
  SortByName(found.mutable_services());
  std::map<std::string, TaskCounts> counts;
  if (form == Form::kText || form == Form::kTemplate) {
    SWARM_ASSIGN_OR_RETURN(counts, CountTasks(run.client, found.services()));
  }
  ShowObjects(run, form, found.services(), ListTable(),
              {"ID",
               "Name",
               "Image",
               "Replicas",
               {"Mode", Column::Use::kField},
               {"Ports", Column::Use::kField},
               {"Labels", Column::Use::kField}},
              [&counts](const pb::Service& service) {
                const pb::ServiceSpec& spec = service.spec();
                return std::vector<std::string>{service.id(),
                                                spec.annotations().name(),
                                                spec.task().container().image(),
                                                ReplicasText(service, counts[service.id()]),
                                                ModeOf(spec),
                                                PortsOf(service),
                                                PairText(spec.annotations().labels(), ",")};
              });
  return Status::Ok();
}

}  // namespace swarm::ctl
