// swarmctl stats.
#include <algorithm>
#include <cstdio>
#include <string>
#include <vector>

#include "cli/registration.h"
#include "manager/resolve.h"
#include "monitoring/usage.h"
#include "nodes/node_summary.h"
#include "output/listing.h"
#include "stacks/short_names.h"
#include "swarmd/v1/usage.calls.h"

namespace swarm::ctl {
namespace {

namespace api = ::swarmd::v1;

using Cells = std::vector<std::string>;

std::string PercentText(double cpus, const char* format) {
  char text[64];
  std::snprintf(text, sizeof text, format, cpus * 100);
  return text;
}

std::string CpuLimitText(double cpus) { return cpus > 0 ? PercentText(cpus, "%.6g%%") : ""; }
std::string MemoryLimitText(std::uint64_t bytes) { return bytes > 0 ? IecBytes(bytes) : ""; }

template <class Rows, class CellsOf>
void ShowUsage(Invocation& run, Form form, const Rows& rows, const std::vector<Column>& columns,
               const CellsOf& cells_of) {
  if (form == Form::kJson) return ShowJson(run, rows);
  std::vector<Cells> cells;
  cells.reserve(static_cast<std::size_t>(rows.size()));
  for (const auto& row : rows) cells.push_back(cells_of(row));
  if (form == Form::kTemplate) {
    RowTemplate lines(run, columns);
    for (const Cells& row : cells) {
      if (!lines.Add(row)) return;
    }
    return lines.End();
  }
  Table table = ListTable();
  FillTable(run, columns, cells, &table);
  run.out += table.Text();
}

void ShowServiceUsage(Invocation& run, Form form, api::GetUsageResponse& usage) {
  SortByName(usage.mutable_services(), [](const api::ServiceUsage& row) { return row.name(); });
  ShowUsage(run, form, usage.services(),
            {"Service", "Tasks", "CPU", "Memory", {"ID", Column::Use::kField}},
            [](const api::ServiceUsage& row) {
              return Cells{row.name(), std::to_string(row.running_tasks()),
                           CpuUsageText(row.usage(), IsPartial(row)),
                           MemoryUsageText(row.usage(), IsPartial(row)), row.service_id()};
            });
}

void ShowTaskUsage(Invocation& run, Form form, api::GetUsageResponse& usage) {
  SortByName(usage.mutable_tasks(), [](const api::TaskUsage& row) { return row.name(); });
  ShowUsage(run, form, usage.tasks(),
            {"Task",
             "Node",
             "CPU",
             {"CPU Limit", Column::Use::kExpendable},
             "Memory",
             {"Memory Limit", Column::Use::kExpendable},
             {"Processes", Column::Use::kExpendable},
             {"ID", Column::Use::kField}},
            [&run](const api::TaskUsage& row) {
              const std::string node = run.client.NodeName(row.node_id());
              std::string name = row.name();
              // The tasks of a global service are named after their nodes.
              if (name.ends_with("." + row.node_id()))
                name.replace(name.rfind('.') + 1, name.npos, node);
              return Cells{name,
                           node,
                           CpuUsageText(row.usage()),
                           CpuLimitText(row.cpu_limit()),
                           MemoryUsageText(row.usage()),
                           MemoryLimitText(row.memory_limit_bytes()),
                           row.has_counters() ? std::to_string(row.counters().processes()) : "-",
                           row.task_id()};
            });
}

void ShowNodeUsage(Invocation& run, Form form, api::GetUsageResponse& usage) {
  SortByName(usage.mutable_nodes(), [](const api::NodeUsage& row) { return row.hostname(); });
  const bool any_error = std::ranges::any_of(
      usage.nodes(), [](const api::NodeUsage& row) { return !row.conditions().empty(); });
  ShowUsage(run, form, usage.nodes(),
            {"Node",
             "CPU",
             {"CPU Total", Column::Use::kExpendable},
             "Memory",
             {"Memory Total", Column::Use::kExpendable},
             "Tasks",
             "Task CPU",
             "Task Memory",
             "Disk Free",
             {"Disk Total", Column::Use::kExpendable},
             {"ID", Column::Use::kField},
             {"Error", any_error ? Column::Use::kShown : Column::Use::kField}},
            [](const api::NodeUsage& row) {
              return Cells{row.hostname().empty() ? row.node_id() : row.hostname(),
                           CpuUsageText(row.machine()),
                           CpuLimitText(row.cpus()),
                           MemoryUsageText(row.machine()),
                           MemoryLimitText(row.memory_bytes()),
                           std::to_string(row.running_tasks()),
                           CpuUsageText(row.tasks(), IsPartial(row)),
                           MemoryUsageText(row.tasks(), IsPartial(row)),
                           DiskFreeText(row),
                           MemoryLimitText(row.disk().size_bytes()),
                           row.node_id(),
                           OneLine(Join(ErrorsOf({}, row), "; "))};
            });
}

void WarnOfUnmeasured(Invocation& run, const api::GetUsageResponse& usage) {
  std::uint64_t count = 0;
  for (const auto& row : usage.services()) count += row.running_tasks() - row.measured_tasks();
  for (const auto& row : usage.nodes()) count += row.running_tasks() - row.measured_tasks();
  for (const auto& row : usage.tasks()) count += row.has_counters() ? 0 : 1;
  if (count == 0) return;
  run.Warn(std::to_string(count) + (count == 1 ? " task is" : " tasks are") +
           " not measured. New tasks take a few seconds; Docker Engines that joined by themselves "
           "report nothing");
}

Status Stats(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const Form form, ReadForm(run));
  api::GetUsageRequest request;
  request.set_stack(run.flags.String("stack"));
  request.set_nodes(run.flags.Bool("nodes"));
  request.set_tasks(run.flags.Bool("tasks") || !run.arguments.empty());
  request.set_services(!request.nodes() && !request.tasks());
  if (request.nodes() && (request.tasks() || !request.stack().empty())) {
    return run.Misused("--nodes shows whole nodes, so it takes no service, --tasks or --stack");
  }
  for (const std::string& name : run.arguments) {
    SWARM_ASSIGN_OR_RETURN(const pb::Service service, FindNamedService(run, name, Purpose::kShow));
    request.add_service_ids(service.id());
  }
  SWARM_ASSIGN_OR_RETURN(api::GetUsageResponse usage,
                         run.client.Call(api::Usage::kGetUsage, request));
  if (request.services()) ShowServiceUsage(run, form, usage);
  if (request.tasks()) ShowTaskUsage(run, form, usage);
  if (request.nodes()) ShowNodeUsage(run, form, usage);
  if (form == Form::kText) WarnOfUnmeasured(run, usage);
  return Status::Ok();
}

}  // namespace

std::string CpuUsageText(const api::UsageFigures& usage, bool partial) {
  return usage.has_cpus() ? (partial ? ">=" : "") + PercentText(usage.cpus(), "%.1f%%") : "-";
}

std::string MemoryUsageText(const api::UsageFigures& usage, bool partial) {
  return usage.has_memory_bytes() ? (partial ? ">=" : "") + IecBytes(usage.memory_bytes()) : "-";
}

std::string DiskFreeText(const api::NodeUsage& node) {
  return node.has_disk() ? IecBytes(node.disk().free_bytes()) : "-";
}

namespace {

Command StatsCommand() {
  return {"stats",
          {},
          "[service...]",
          "Show the CPU and memory usage of services, tasks or nodes",
          {{"nodes", 0, FlagKind::kBool, "", "Show nodes, with their free disk space"},
           {"tasks", 0, FlagKind::kBool, "", "Show the tasks of all services"},
           {"stack", 0, FlagKind::kString, "", "Show only the services or tasks of this stack"},
           FormatFlag(),
           WholeTextFlag()},
          {},
          Stats,
          Completes::kServices,
          "Without arguments, the command shows all services. With service names, it shows their "
          "tasks.\n"
          "100% is one CPU. \"-\" means unknown, and \">=\" marks a sum that lacks some tasks."};
}

const RegisteredCommand kStatsCommand(StatsCommand);

}  // namespace
}  // namespace swarm::ctl
