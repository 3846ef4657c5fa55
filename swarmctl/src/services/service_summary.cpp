#include "services/service_summary.h"

#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include "gotext/gotext.h"
#include "model/service.h"
#include "output/table.h"
#include "output/words.h"
#include "services/port_ranges.h"

namespace swarm::ctl {

namespace pb = ::docker::swarmkit::v1;

namespace {

template <class List>
std::string Bracketed(const List& list) {
  return "[" + Join({list.begin(), list.end()}, ", ") + "]";
}

template <class Map>
std::map<std::string, std::string> Sorted(const Map& map) {
  return {map.begin(), map.end()};
}

void PrintUpdate(const pb::UpdateStatus& status, WallTime now, Table& table) {
  table.Line("Update Status\t");
  table.Line(" State\t: " + pb::UpdateStatus::UpdateState_Name(status.state()));
  if (status.has_started_at()) {
    table.Line(" Started\t: " + RelativeTime(status.started_at(), now));
  }
  if (status.state() == pb::UpdateStatus::COMPLETED && status.has_completed_at()) {
    table.Line(" Completed\t: " + RelativeTime(status.completed_at(), now));
  }
  table.Line(" Message\t: " + status.message());
}

void PrintJob(const pb::Service& service, WallTime now, Table& table) {
  const pb::JobStatus& status = service.job_status();
  table.Line("Job\t");
  table.Line(" Run\t: " + std::to_string(status.job_iteration().index() + 1));
  if (status.has_last_execution()) {
    table.Line(" Started\t: " + RelativeTime(status.last_execution(), now));
  }
  if (service.spec().has_replicated_job()) {
    table.Line(" At Once\t: " + std::to_string(service.spec().replicated_job().max_concurrent()));
  }
}

void PrintAmounts(const std::string& title, const pb::Resources& resources, Table& table) {
  table.Line("    " + title + ":\t");
  if (resources.nano_cpus() != 0) {
    table.Line("      CPU\t: " +
               gotext::ShortestFloat(static_cast<double>(resources.nano_cpus()) / 1e9));
  }
  if (resources.memory_bytes() != 0) {
    table.Line("      Memory\t: " + IecBytes(static_cast<std::uint64_t>(resources.memory_bytes())));
  }
  if (resources.generic().empty()) return;
  table.Line("      Generic Resources\t");
  for (const pb::GenericResource& r : resources.generic()) {
    if (r.has_discrete_resource_spec()) {
      table.Line("        " + r.discrete_resource_spec().kind() +
                 "\t: " + std::to_string(r.discrete_resource_spec().value()));
    } else {
      table.Line("        " + r.named_resource_spec().kind() +
                 "\t: " + r.named_resource_spec().value());
    }
  }
}

void PrintNetworks(const pb::Service& service, Table& table) {
  const auto& networks = service.spec().task().networks();
  const auto& ports = service.endpoint().ports();
  if (!networks.empty()) {
    std::vector<std::string> targets;
    for (const auto& network : networks) targets.push_back(network.target());
    table.Line("  Networks: " + Join(targets, " "));
  }
  if (ports.empty()) return;
  // The ports begin a line of their own, which is empty where no networks stand before them.
  if (networks.empty()) table.Line("");
  table.Line("Ports:");
  std::vector<PortRange> ranges;
  for (const pb::PortConfig& port : ports) AddPort(port, "", &ranges);
  for (const PortRange& range : ranges) {
    const pb::PortConfig& port = range.first;
    table.Line("    - Name\t= " + port.name());
    table.Line("      Protocol\t= " + pb::PortConfig::Protocol_Name(port.protocol()));
    table.Line("      Port\t= " + range.Targets());
    table.Line("      SwarmPort\t= " + range.Published());
  }
}

void PrintFiles(const pb::ContainerSpec& spec, Table& table) {
  if (!spec.mounts().empty()) table.Line("  Mounts:");
  for (const pb::Mount& mount : spec.mounts()) {
    table.Line("    - target = " + mount.target());
    table.Line("      source = " + mount.source());
    table.Line(std::string("      readonly = ") + (mount.readonly() ? "true" : "false"));
    table.Line("      type = " + ToLower(pb::Mount::Type_Name(mount.type())));
  }
  if (!spec.secrets().empty()) table.Line("  Secrets:");
  for (const auto& r : spec.secrets()) {
    table.Line("    [FILE] " + r.secret_name() + "@" + r.secret_id() + ":" + r.file().name());
  }
  if (!spec.configs().empty()) table.Line("  Configs:");
  for (const auto& r : spec.configs()) {
    table.Line("    [FILE] " + r.config_name() + "@" + r.config_id() + ":" + r.file().name());
  }
}

void PrintContainer(const pb::ContainerSpec& spec, Table& table) {
  table.Line(" Container\t");
  table.Line("  Image\t: " + spec.image());
  if (!spec.command().empty()) {
    table.Line("  Command\t: " +
               gotext::Quote(Join({spec.command().begin(), spec.command().end()}, " ")));
  }
  if (!spec.args().empty()) table.Line("  Args\t: " + Bracketed(spec.args()));
  if (!spec.env().empty()) table.Line("  Env\t: " + Bracketed(spec.env()));
}

void PrintTemplate(const pb::Service& service, Table& table) {
  const pb::TaskSpec& task = service.spec().task();
  table.Line("Template\t");
  if (task.has_container()) PrintContainer(task.container(), table);
  if (!task.placement().constraints().empty()) {
    table.Line(
        "  Constraints\t: " +
        Join({task.placement().constraints().begin(), task.placement().constraints().end()}, ", "));
  }
  if (task.has_resources()) {
    table.Line("  Resources\t");
    if (task.resources().has_reservations()) {
      PrintAmounts("Reservations", task.resources().reservations(), table);
    }
    if (task.resources().has_limits()) PrintAmounts("Limits", task.resources().limits(), table);
  }
  PrintNetworks(service, table);
  PrintFiles(task.container(), table);
  if (!task.has_log_driver()) return;
  table.Line("  LogDriver\t: " + task.log_driver().name());
  for (const auto& [key, value] : Sorted(task.log_driver().options())) {
    table.Line("    " + key + "\t" + (value.empty() ? "" : ": " + value));
  }
}

}  // namespace

std::string CountsText(const pb::Service& service, const task_counts::Counts& counts) {
  const pb::ServiceSpec& spec = service.spec();
  if (spec.has_global())
    return std::to_string(counts.running) + "/" + std::to_string(counts.wanted);
  if (spec.has_replicated()) {
    const std::string of_all = "/" + std::to_string(spec.replicated().replicas());
    std::string running = std::to_string(counts.running) + of_all;
    if (counts.completed == 0 || !model::Of(spec).restart().may_complete) return running;
    return (counts.running > 0 ? running + ", " : "") + std::to_string(counts.completed) + of_all +
           " completed";
  }
  if (!model::Of(spec).IsJob()) return "";
  return std::to_string(counts.completed) + "/" + std::to_string(counts.wanted) + " completed";
}

std::string ReplicasText(const pb::Service& service, const task_counts::Counts& counts) {
  const model::Service meaning = model::Of(service);
  if (meaning.IsStopped() && !service.spec().has_replicated()) return "stopped";
  return (service.spec().has_global() ? "global " : "") + CountsText(service, counts) +
         (meaning.IsStopped() ? " stopped" : "");
}

std::string NextRunText(const ServiceReport& report, WallTime now) {
  return report.next_run ? RelativeTime(*report.next_run, now) : "";
}

std::string ServiceSummary(const pb::Service& service, const ServiceReport& report, WallTime now) {
  const pb::ServiceSpec& spec = service.spec();
  Table table = SummaryTable();
  table.Line("ID\t: " + service.id());
  table.Line("Name\t: " + spec.annotations().name());
  if (!spec.annotations().labels().empty()) {
    table.Line("Labels\t");
    for (const auto& [key, value] : Sorted(spec.annotations().labels())) {
      table.Line("  " + key + "\t: " + value);
    }
  }
  table.Line("Replicas\t: " + ReplicasText(service, report.counts));
  if (task_counts::NeedsAttention(report.state)) {
    table.Line(std::string("State\t: ") + task_counts::StateName(report.state));
    table.Line("Problem\t: " + OneLine(report.reason));
  }
  if (!report.warning.empty()) table.Line("Warning\t: " + OneLine(report.warning));
  if (report.next_run) {
    google::protobuf::Timestamp time;
    time.set_seconds(report.next_run->time_since_epoch() / std::chrono::seconds(1));
    table.Line("Next Run\t: " + AbsoluteTime(time) + ", " + NextRunText(report, now));
  }
  if (model::Of(spec).IsJob()) PrintJob(service, now, table);
  if (service.has_update_status()) PrintUpdate(service.update_status(), now, table);
  PrintTemplate(service, table);
  return table.Text();
}

}  // namespace swarm::ctl
