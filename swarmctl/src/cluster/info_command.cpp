// swarmctl info.
#include <map>
#include <utility>

#include "base/json.h"
#include "cli/command.h"
#include "cli/registration.h"
#include "monitoring/problem_text.h"
#include "output/listing.h"
#include "output/table.h"
#include "output/words.h"
#include "swarmd/v1/problems.calls.h"
#include "swarmkit/v1/control.calls.h"
#include "tasks/service_reports.h"

namespace swarm::ctl {
namespace {

struct Fact {
  const char* title;
  std::string value;
};

void AddNodes(const pb::ListNodesResponse& found, std::vector<Fact>* facts) {
  int managers = 0;
  int reachable = 0;
  int down = 0;
  int drained = 0;
  std::string leader = "none";
  std::string address;
  for (const pb::Node& node : found.nodes()) {
    const pb::ManagerStatus& manager = node.manager_status();
    managers += node.has_manager_status() ? 1 : 0;
    reachable += manager.reachability() == pb::RaftMemberStatus::REACHABLE ? 1 : 0;
    down += node.status().state() == pb::NodeStatus::DOWN ? 1 : 0;
    drained += node.spec().availability() == pb::NodeSpec::DRAIN ? 1 : 0;
    if (!manager.leader()) continue;
    leader = node.description().hostname();
    address = manager.addr();
  }
  facts->push_back({"Leader", leader});
  facts->push_back({"Leader Address", address});
  facts->push_back({"Managers", std::to_string(managers)});
  facts->push_back({"Managers Reachable", std::to_string(reachable)});
  facts->push_back({"Nodes", std::to_string(found.nodes_size())});
  facts->push_back({"Nodes Down", std::to_string(down)});
  facts->push_back({"Nodes Drained", std::to_string(drained)});
}

Status AddServices(Invocation& run, std::vector<Fact>* facts) {
  using task_counts::State;
  SWARM_ASSIGN_OR_RETURN(const auto found,
                         run.client.Call(pb::Control::kListServices, pb::ListServicesRequest()));
  SWARM_ASSIGN_OR_RETURN(const auto reports, AskForReports(run, PointersTo(found.services())));
  PrintWarnings(run, PointersTo(found.services()), reports);
  std::uint64_t running = 0;
  std::map<State, int> states;
  for (const auto& [id, report] : reports) {
    running += report.counts.running;
    ++states[report.state];
  }
  facts->push_back({"Services", std::to_string(found.services_size())});
  facts->push_back({"Services Failing", std::to_string(states[State::kFailing])});
  facts->push_back({"Services Paused", std::to_string(states[State::kPaused])});
  facts->push_back({"Services Degraded", std::to_string(states[State::kDegraded])});
  facts->push_back({"Tasks Running", std::to_string(running)});
  return Status::Ok();
}

// Returns the problems as lines for people.
std::string AddProblems(Invocation& run, std::vector<Fact>* facts) {
  constexpr int kShown = 10;
  const auto found =
      run.client.Call(swarmd::v1::Problems::kListProblems, swarmd::v1::ListProblemsRequest());
  if (!found.ok()) {
    run.Warn("cannot list the problems: " + OneLine(found.status().message()));
    return "";
  }
  const int count = found->problems_size();
  facts->push_back({"Problems", std::to_string(count)});
  std::string lines;
  for (int i = 0; i < std::min(count, kShown); ++i)
    lines += "  " + Escaped(found->problems(i).text()) + "\n";
  return count > kShown ? lines + "  and more: see `swarmctl problem ls`\n" : lines;
}

Status Info(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("info"));
  SWARM_ASSIGN_OR_RETURN(const auto clusters,
                         run.client.Call(pb::Control::kListClusters, pb::ListClustersRequest()));
  SWARM_ASSIGN_OR_RETURN(const auto nodes,
                         run.client.Call(pb::Control::kListNodes, pb::ListNodesRequest()));
  std::vector<Fact> facts;
  for (const pb::Cluster& cluster : clusters.clusters()) {
    const bool locked = cluster.spec().encryption_config().auto_lock_managers();
    facts.push_back({"Cluster", cluster.spec().annotations().name()});
    facts.push_back({"Cluster ID", cluster.id()});
    facts.push_back({"Created", RelativeTime(cluster.meta().created_at(), run.now)});
    facts.push_back({"Autolock", locked ? "on" : "off"});
  }
  AddNodes(nodes, &facts);
  SWARM_RETURN_IF_ERROR(AddServices(run, &facts));
  facts.push_back({"Control Socket", run.flags.String("socket")});
  const std::string problems = AddProblems(run, &facts);

  SWARM_ASSIGN_OR_RETURN(const Form form, ReadForm(run));
  std::vector<Column> columns;
  std::vector<std::string> values;
  nlohmann::json json;
  Table table = SummaryTable();
  for (const Fact& fact : facts) {
    columns.emplace_back(fact.title);
    values.push_back(fact.value);
    std::string field = fact.title;
    std::erase(field, ' ');
    json[field] = fact.value;
    table.Line(std::string(fact.title) + "\t: " + fact.value);
  }
  if (form == Form::kJson) {
    run.out += base::WriteJson(json, 1) + "\n";
  } else if (form == Form::kText) {
    run.out += table.Text() + problems;
  } else {
    RowTemplate row(run, columns);
    if (row.Add(values)) row.End();
  }
  return Status::Ok();
}

Command InfoCommand() {
  return {"info", {}, "", "Show a summary of the cluster", {FormatFlag()}, {}, Info};
}

const RegisteredCommand kInfoCommand(InfoCommand);

}  // namespace
}  // namespace swarm::ctl
