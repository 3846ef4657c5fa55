#include "networks/network_check.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/json.h"
#include "network_report/report.h"
#include "output/listing.h"
#include "output/words.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

// The exit code that tells scripts that the check ran and found faults.
constexpr int kFaultsFound = 1;

Status Check(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("check"));
  SWARM_ASSIGN_OR_RETURN(const Form form, ReadForm(run));
  SWARM_ASSIGN_OR_RETURN(auto nodes,
                         run.client.Call(pb::Control::kListNodes, pb::ListNodesRequest()));
  SortByName(nodes.mutable_nodes(), [](const pb::Node& n) { return n.description().hostname(); });
  std::vector<const pb::Node*> all;
  for (const pb::Node& node : nodes.nodes()) all.push_back(&node);
  const network_report::Report report =
      network_report::ReadReport(all, HasIngress(run.client, nodes), run.now);
  if (!report.faults.empty()) run.exit_code = kFaultsFound;
  if (form == Form::kText) {
    for (const network_report::Fault& fault : report.faults)
      run.out += Escaped(OneLine(Sentence(fault))) + "\n";
    for (const std::string& note : report.notes) run.out += Escaped(OneLine(note)) + "\n";
    if (report.faults.empty() && report.certain && report.measured > 0) {
      run.out += "No faults: " + std::to_string(report.measured) +
                 (report.measured == 1 ? " node reaches" : " nodes reach") + " all others\n" +
                 Coverage(report);
    }
    return Status::Ok();
  }
  const std::vector<Column> columns = {"Node", "Peer", "From", "To", "Fault", "Text"};
  const auto cells = [](const network_report::Fault& fault) {
    return std::vector<std::string>{fault.node->description().hostname(),
                                    OneLine(fault.peer),
                                    fault.from,
                                    OneLine(fault.to),
                                    OneLine(fault.what),
                                    OneLine(Sentence(fault))};
  };
  if (form == Form::kTemplate) {
    RowTemplate rows(run, columns);
    for (const network_report::Fault& fault : report.faults) {
      if (!rows.Add(cells(fault))) return Status::Ok();
    }
    rows.End();
    return Status::Ok();
  }
  nlohmann::json list = nlohmann::json::array();
  for (const network_report::Fault& fault : report.faults) {
    nlohmann::json& object = list.emplace_back();
    const std::vector<std::string> values = cells(fault);
    for (std::size_t i = 0; i < values.size(); ++i) object[ToLower(columns[i].title)] = values[i];
  }
  run.out += base::WriteJson(list, 1) + "\n";
  return Status::Ok();
}

}  // namespace

// A grant that is limited to stacks cannot see the nodes' attachments, so also check the networks.
bool HasIngress(Client& client, const pb::ListNodesResponse& all) {
  const auto is_attached = [](const pb::Node& node) { return !node.attachments().empty(); };
  if (std::ranges::any_of(all.nodes(), is_attached)) return true;
  const auto list = client.Call(pb::Control::kListNetworks, pb::ListNetworksRequest());
  return list.ok() && std::ranges::any_of(list->networks(), [](const pb::Network& network) {
           return network.spec().ingress();
         });
}

Command NetworkCheckCommand() {
  Command out{"check",        {}, "",   "Find nodes that cannot reach each other",
              {FormatFlag()}, {}, Check};
  out.about =
      "Nodes continuously test what overlay networks need: UDP 4789, TCP and UDP 7946, large\n"
      "packets, forwarding and published TCP ports. The command lists each fault and how to fix "
      "it,\n"
      "or else what was tested. The exit code is 1 if there is a fault.";
  return out;
}

}  // namespace swarm::ctl
