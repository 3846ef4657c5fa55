#include "network_check.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/json.h"
#include "listing.h"
#include "swarm/placement.h"
#include "words.h"

namespace swarm::ctl {
namespace {

// As the plugin network-overlay writes it: "10.0.0.3 udp/4789; 10.0.0.4 mtu/1450; 120 more". Nodes
// that measure have it, also if it is empty.
constexpr const char* kFaultsLabel = "swarm.network.faults";
// The addresses of nodes that hear each other's gossip: "10.0.0.1 10.0.0.2". One of them has it.
constexpr const char* kMembersLabel = "swarm.network.members";
// Nodes describe themselves every 20 seconds, so a label may not know of a later change.
constexpr Duration kUntilLabelsKnow = std::chrono::seconds(30);
constexpr const char* kNoGossip = "gossip/7946";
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
  if (fault.what == kNoGossip) {
    return fault.node + " has no contact with " + fault.peer +
           ": open TCP and UDP port 7946 between " + fault.from +
           " and all other nodes, in both directions";
  }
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

bool IsReady(const pb::Node& node) { return node.status().state() == pb::NodeStatus::READY; }

bool HasLabel(const pb::Node& node, std::string_view label) {
  return node.description().engine().labels().contains(std::string(label));
}

std::string LabelOf(const pb::Node& node, const char* label) {
  return HasLabel(node, label) ? node.description().engine().labels().at(label) : "";
}

// Nodes that hear each other's gossip.
struct Circle {
  const pb::Node* speaker = nullptr;  // the one that tells of it
  std::set<std::string> addresses;
  // Those that managers know no node by. A node can be set to gossip at another address.
  std::vector<std::string> strangers;

  bool Has(const pb::Node& node) const {
    return &node == speaker || addresses.contains(NodeAddress(node));
  }
};

// Of two that are equally large, a manager's.
Circle LargestCircle(const pb::ListNodesResponse& all) {
  const auto rank = [](const Circle& circle) {
    return std::pair(circle.addresses.size(), circle.speaker->has_manager_status());
  };
  Circle largest;
  for (const pb::Node& node : all.nodes()) {
    if (!IsReady(node) || !HasLabel(node, kMembersLabel)) continue;
    const std::vector<std::string> addresses = Split(LabelOf(node, kMembersLabel), ' ');
    Circle circle{&node, {addresses.begin(), addresses.end()}, {}};
    if (IsOwnMachine(addresses.front())) continue;
    if (largest.speaker == nullptr || rank(circle) > rank(largest)) largest = std::move(circle);
  }
  for (const std::string& address : largest.addresses) {
    if (FindByAddress(all, address) == nullptr) largest.strangers.push_back(OneLine(address));
  }
  return largest;
}

// What a node says, or why it says nothing.
struct NetworkReport {
  std::vector<NetworkFault> faults;
  std::string notes;
  int measured = 0;     // nodes
  bool certain = true;  // false: a node may have no contact
};

// Adds the node if it is not in the circle, and returns whether it did.
bool AddOutsider(const Circle& circle, const pb::Node& node, WallTime now, NetworkReport* report) {
  if (circle.speaker == nullptr || circle.Has(node)) return false;
  const std::string name = Escaped(node.description().hostname());
  if (!circle.strangers.empty() && !HasLabel(node, kMembersLabel)) {
    // One of ours that measures and has no circle of its own is in another node's.
    if (HasLabel(node, kFaultsLabel)) return false;
    report->certain = false;
    report->notes += name + " has no contact with the others on port 7946, unless it is " +
                     Join(circle.strangers, " or ") + "\n";
  } else if (now - ToWallTime(node.meta().updated_at()) < kUntilLabelsKnow) {
    report->certain = false;
    report->notes += name + " has not met the others yet; ask again in half a minute\n";
  } else {
    report->faults.push_back({name, circle.speaker->description().hostname(), NodeAddress(node),
                              NodeAddress(*circle.speaker), kNoGossip});
  }
  return true;
}

NetworkReport ReadReport(const pb::ListNodesResponse& all, WallTime now) {
  NetworkReport report;
  const Circle circle = LargestCircle(all);
  for (const pb::Node& node : all.nodes()) {
    const std::string name = Escaped(node.description().hostname());
    const bool measures = HasLabel(node, kFaultsLabel) || HasLabel(node, kMembersLabel);
    if (!IsReady(node)) {
      report.notes += name + " is not ready, so it is left out\n";
    } else if (!CarriesNetworks(node)) {
      report.notes += name + " carries no networks: it has no plugin for them\n";
    } else if (!measures && HasLabel(node, kExecutorsLabel)) {
      report.notes += name + " has not measured yet; ask again in half a minute\n";
    } else if (HasLabel(node, kMembersLabel) && IsOwnMachine(LabelOf(node, kMembersLabel))) {
      report.notes += name + " has a loopback address, so its networks are for its own tasks\n";
    } else if (AddOutsider(circle, node, now, &report)) {
      continue;
    } else if (!measures) {
      report.notes += name + " does not check whom it reaches: only swarmd does, not Docker\n";
    } else {
      ++report.measured;
      AddFaults(all, node, LabelOf(node, kFaultsLabel), &report.faults);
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
  const NetworkReport report = ReadReport(nodes, run.now);
  if (!report.faults.empty()) run.exit_code = kFaultsFound;
  if (form == Form::kText) {
    for (const NetworkFault& fault : report.faults) run.out += Escaped(Sentence(fault)) + "\n";
    run.out += report.notes;
    if (report.faults.empty() && report.certain && report.measured > 0) {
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
  run.out += base::WriteJson(list, 1) + "\n";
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
