#include "network_check.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "listing.h"
#include "swarm/placement.h"
#include "words.h"

namespace swarm::ctl {
namespace {

// As the plugin network-overlay writes it: "10.0.0.3 udp/4789; 10.0.0.4 mtu/1450; 120 more". Nodes
// that measure have it, also if it is empty.
constexpr const char* kFaultsLabel = "swarm.network.faults";
// What the tunnel adds to a packet.
constexpr int kTunnelBytes = 50;
constexpr int kTunnelBytesOverIpv6 = 70;
// For scripts: neither all is well nor an error.
constexpr int kFaultsFound = 1;

struct NetworkFault {
  std::string node;
  std::string peer;  // a name, or an address that belongs to no node
  std::string from;  // addresses
  std::string to;
  std::string what;  // "udp/4789"
};

std::string HostPart(const std::string& address) { return address.substr(0, address.rfind(':')); }

bool IsOwnMachine(const std::string& address) {
  return address.empty() || address.starts_with("127.") || address == "0.0.0.0";
}

// Managers may know the address of a node on their own machine only as a local one.
std::string NodeAddress(const pb::Node& node) {
  const std::string& seen = node.status().addr();
  const std::string as_manager = HostPart(node.manager_status().addr());
  return IsOwnMachine(seen) && !as_manager.empty() ? as_manager : seen;
}

const pb::Node* FindByAddress(const pb::ListNodesResponse& all, const std::string& address) {
  for (const pb::Node& node : all.nodes()) {
    if (node.status().addr() == address || NodeAddress(node) == address) return &node;
  }
  return nullptr;
}

std::optional<int> NumberBehind(const std::string& what, std::string_view kind) {
  if (!what.starts_with(kind)) return std::nullopt;
  const std::string digits = what.substr(kind.size());
  if (digits.empty() || digits.size() > 5 ||
      digits.find_first_not_of("0123456789") != digits.npos) {
    return std::nullopt;
  }
  return std::stoi(digits);
}

std::string Sentence(const NetworkFault& fault) {
  if (fault.peer.empty()) return fault.node + " cannot reach " + fault.what + " nodes";
  const std::string way = "from " + fault.from + " to " + fault.to;
  if (const auto size = NumberBehind(fault.what, "mtu/")) {
    const bool ipv6 = fault.to.find(':') != std::string::npos;
    return fault.node + " cannot send large packets to " + fault.peer + ": let packets of " +
           std::to_string(*size + (ipv6 ? kTunnelBytesOverIpv6 : kTunnelBytes)) + " bytes pass " +
           way + ", or create networks with --opts com.docker.network.driver.mtu=SIZE";
  }
  for (const auto& [kind, protocol] : {std::pair("udp/", "UDP"), std::pair("tcp/", "TCP")}) {
    const auto port = NumberBehind(fault.what, kind);
    if (!port) continue;
    return fault.node + " cannot reach " + fault.peer + ": " + protocol + " port " +
           std::to_string(*port) + " is closed; open it " + way;
  }
  return fault.node + " cannot reach " + fault.peer + ": " + fault.what;
}

void AddFaults(const pb::ListNodesResponse& all, const pb::Node& node, const std::string& label,
               std::vector<NetworkFault>* out) {
  for (const std::string& part : Split(label, ';')) {
    const std::string entry = OneLine(Trim(part));
    if (entry.empty()) continue;
    const std::size_t space = entry.find(' ');
    NetworkFault fault{node.description().hostname(), "", NodeAddress(node), "", entry};
    if (space != entry.npos && !entry.ends_with(" more")) {
      fault.to = entry.substr(0, space);
      fault.what = entry.substr(space + 1);
      const pb::Node* peer = FindByAddress(all, fault.to);
      fault.peer = peer == nullptr ? fault.to : peer->description().hostname();
    }
    out->push_back(std::move(fault));
  }
}

bool CarriesNetworks(const pb::Node& node) {
  const auto& plugins = node.description().engine().plugins();
  return std::any_of(plugins.begin(), plugins.end(), [](const auto& plugin) {
    return plugin.type() == "Network" && plugin.name() == "overlay";
  });
}

// What a node says, or why it says nothing.
struct NetworkReport {
  std::vector<NetworkFault> faults;
  std::string notes;
  int measured = 0;  // nodes
};

NetworkReport ReadReport(const pb::ListNodesResponse& all) {
  NetworkReport report;
  for (const pb::Node& node : all.nodes()) {
    const std::string& name = node.description().hostname();
    const auto& labels = node.description().engine().labels();
    const auto label = labels.find(kFaultsLabel);
    if (node.status().state() != pb::NodeStatus::READY) {
      report.notes += name + " is not ready, so it is left out\n";
    } else if (!CarriesNetworks(node)) {
      report.notes += name + " carries no networks: it has no plugin for them\n";
    } else if (label == labels.end() && labels.contains(std::string(kExecutorsLabel))) {
      report.notes += name + " has not measured yet; ask again in half a minute\n";
    } else if (label == labels.end()) {
      report.notes += name + " does not check whom it reaches: only swarmd does, not Docker\n";
    } else {
      ++report.measured;
      AddFaults(all, node, label->second, &report.faults);
    }
  }
  return report;
}

Status Check(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("check"));
  SWARM_ASSIGN_OR_RETURN(const Form form, ReadForm(run));
  SWARM_ASSIGN_OR_RETURN(
      auto nodes, run.client.Call<pb::ListNodesResponse>("ListNodes", pb::ListNodesRequest()));
  SortByName(nodes.mutable_nodes(), [](const pb::Node& n) { return n.description().hostname(); });
  const NetworkReport report = ReadReport(nodes);
  if (!report.faults.empty()) run.exit_code = kFaultsFound;
  if (form == Form::kText) {
    for (const NetworkFault& fault : report.faults) run.out += Sentence(fault) + "\n";
    run.out += report.notes;
    if (report.faults.empty() && report.measured > 0) {
      run.out += "No faults: " + std::to_string(report.measured) +
                 (report.measured == 1 ? " node reaches" : " nodes reach") + " all others\n";
    }
    return Status::Ok();
  }
  const std::vector<Column> columns = {"Node", "Peer", "From", "To", "Fault", "Text"};
  const auto cells = [](const NetworkFault& fault) {
    return std::vector<std::string>{fault.node, fault.peer, fault.from,
                                    fault.to,   fault.what, Sentence(fault)};
  };
  if (form == Form::kTemplate) {
    RowTemplate rows(run, columns);
    for (const NetworkFault& fault : report.faults) {
      if (!rows.Add(cells(fault))) return Status::Ok();
    }
    rows.End();
    return Status::Ok();
  }
  nlohmann::json list = nlohmann::json::array();
  for (const NetworkFault& fault : report.faults) {
    nlohmann::json& object = list.emplace_back();
    const std::vector<std::string> values = cells(fault);
    for (std::size_t i = 0; i < values.size(); ++i) object[Lower(columns[i].title)] = values[i];
  }
  run.out += list.dump(1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
  return Status::Ok();
}

}  // namespace

Command NetworkCheckCommand() {
  Command out{"check",        {}, "",   "Find nodes that cannot reach each other",
              {FormatFlag()}, {}, Check};
  out.about =
      "Nodes measure whether the others answer on the ports of overlay networks: UDP 4789, and "
      "TCP\n"
      "and UDP 7946. The exit code is 1 if one of them does not.";
  return out;
}

}  // namespace swarm::ctl
