#include "services/service_table.h"

#include <algorithm>

#include "services/port_ranges.h"
#include "services/service_summary.h"
#include "tasks/service_reports.h"

namespace swarm::ctl {

namespace {

std::string ModeOf(const pb::ServiceSpec& spec) {
  return spec.has_global()           ? "global"
         : spec.has_replicated_job() ? "replicated-job"
         : spec.has_global_job()     ? "global-job"
                                     : "replicated";
}

std::string PortsOf(const pb::Service& service) {
  std::vector<PortRange> ranges;
  for (const pb::PortConfig& port : service.endpoint().ports()) AddPort(port, "*", &ranges);
  return PortRangesText(ranges);
}

Column::Use ShownIf(bool shown) { return shown ? Column::Use::kShown : Column::Use::kField; }

}  // namespace

Status ShowServices(Invocation& run, Form form, pb::ListServicesResponse found) {
  SortByName(found.mutable_services());
  ServiceReports reports;
  if (form == Form::kText || form == Form::kTemplate) {
    SWARM_ASSIGN_OR_RETURN(reports, AskForReports(run, PointersTo(found.services())));
  }
  bool any_runs = false;
  bool any_problem = false;
  for (const auto& [id, report] : reports) {
    any_runs = any_runs || report.next_run.has_value();
    any_problem = any_problem || task_counts::NeedsAttention(report.state);
  }
  const bool any_ports = std::ranges::any_of(
      found.services(), [](const pb::Service& s) { return !s.endpoint().ports().empty(); });
  ShowObjects(run, form, found.services(), ListTable(),
              {"ID",
               "Name",
               "Image",
               "Replicas",
               {"Mode", Column::Use::kField},
               {"Ports", ShownIf(any_ports)},
               {"Labels", Column::Use::kField},
               {"Tasks", Column::Use::kField},
               {"Next Run", ShownIf(any_runs)},
               {"State", ShownIf(any_problem)},
               {"Problem", ShownIf(any_problem)}},
              [&reports, &run, form](const pb::Service& service) {
                const pb::ServiceSpec& spec = service.spec();
                const ServiceReport& report = reports[service.id()];
                const task_counts::Counts& count = report.counts;
                // Users' templates compare this field with the bare word "global".
                const bool bare = form == Form::kTemplate && spec.has_global();
                return std::vector<std::string>{service.id(),
                                                spec.annotations().name(),
                                                spec.task().container().image(),
                                                bare ? "global" : ReplicasText(service, count),
                                                ModeOf(spec),
                                                PortsOf(service),
                                                PairText(spec.annotations().labels(), ","),
                                                CountsText(service, count),
                                                NextRunText(report, run.now),
                                                task_counts::StateName(report.state),
                                                OneLine(report.reason)};
              });
  if (form == Form::kText) PrintWarnings(run, PointersTo(found.services()), reports);
  return Status::Ok();
}

}  // namespace swarm::ctl
