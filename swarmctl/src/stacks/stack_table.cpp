#include "stacks/stack_table.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "base/json.h"
#include "model/service.h"
#include "output/listing.h"
#include "stacks/cluster_state.h"
#include "tasks/service_reports.h"

namespace swarm::ctl {
namespace {

// A stack is in the state of its worst service.
struct StackRow {
  std::string name;
  int services = 0;
  task_counts::State state = task_counts::State::kStopped;
  std::string problem;
};

std::vector<StackRow> StackRowsOf(const std::vector<const pb::Service*>& services,
                                  const ServiceReports& reports) {
  std::map<std::string, StackRow> by_name;
  for (const pb::Service* service : services) {
    StackRow& row = by_name[model::StackOf(*service)];
    row.name = model::StackOf(*service);
    ++row.services;
    const auto report = reports.find(service->id());
    if (report == reports.end() || report->second.state >= row.state) continue;
    row.state = report->second.state;
    if (task_counts::NeedsAttention(row.state))
      row.problem = service->spec().annotations().name() + ": " + OneLine(report->second.reason);
  }
  std::vector<StackRow> rows;
  rows.reserve(by_name.size());
  for (const auto& [name, row] : by_name) rows.push_back(row);
  std::ranges::stable_sort(rows, Precedes, &StackRow::name);
  return rows;
}

}  // namespace

Status ListStacks(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  SWARM_ASSIGN_OR_RETURN(auto found, AllServices(run.client));
  SortByName(found.mutable_services());
  auto services = PointersTo(found.services());
  std::erase_if(services, [](const pb::Service* service) {
    return model::Of(*service).deployed_stack().empty();
  });
  if (form == Form::kIds) {
    for (const StackRow& row : StackRowsOf(services, {})) run.out += Escaped(row.name) + "\n";
    return Status::Ok();
  }
  SWARM_ASSIGN_OR_RETURN(const ServiceReports reports, AskForReports(run, services));
  const std::vector<StackRow> rows = StackRowsOf(services, reports);
  if (form == Form::kJson) {
    auto list = nlohmann::json::array();
    for (const StackRow& row : rows) {
      list.push_back({{"name", row.name},
                      {"services", row.services},
                      {"state", task_counts::StateName(row.state)},
                      {"problem", row.problem}});
    }
    run.out += base::WriteJson(list, 2) + "\n";
    return Status::Ok();
  }
  const bool all_healthy =
      std::ranges::none_of(rows, task_counts::NeedsAttention, &StackRow::state);
  const Column::Use use = all_healthy ? Column::Use::kField : Column::Use::kShown;
  const bool any_stopped = std::ranges::any_of(
      services, [](const pb::Service* service) { return model::Of(*service).IsStopped(); });
  const Column::Use state_use = any_stopped ? Column::Use::kShown : use;
  ShowRows(run, form, rows, ListTable(),
           {"Name", "Services", {"State", state_use}, {"Problem", use}}, [](const StackRow& row) {
             return std::vector<std::string>{row.name, std::to_string(row.services),
                                             task_counts::StateName(row.state), row.problem};
           });
  return Status::Ok();
}

}  // namespace swarm::ctl
