#include "networks/network_check.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/host_port.h"
#include "base/json.h"
#include "output/listing.h"
#include "output/words.h"
#include "swarm/placement.h"

namespace swarm::ctl {
namespace {

// As the plugin network-overlay writes it: "10.0.0.3 udp/4789; 10.0.0.4 mtu/1450; 120 more". Nodes
// that measure have it, also if it is empty.
constexpr const char* kFaultsLabel = "swarm.network.faults";
// The addresses of nodes that hear each other's gossip: "10.0.0.1 10.0.0.2". One of them has it.
constexpr const char* kMembersLabel = "swarm.network.members";
// What a node has tried: "tunnels mtu/1500 forwarding ports". It is empty during the first round,
// and older nodes lack it.
constexpr const char* kTriedLabel = "swarm.network.tried";
// Labels that begin like this hold whole sentences, with the cure.
constexpr std::string_view kProblemLabels = "swarm.network.problem.";
// Nodes describe themselves every 20 seconds, so a label may not know of a later change.
constexpr Duration kUntilLabelsKnow = std::chrono::seconds(30);
constexpr const char* kNoGossip = "gossip/7946";
// What the tunnel adds to a packet.
constexpr int kTunnelBytes = 50;
constexpr int kTunnelBytesOverIpv6 = 70;
// The smallest MTUs that a network can have.
constexpr int kLeastInside = 576;
constexpr int kLeastInsideForIpv6 = 1280;
// For scripts: neither all is well nor an error.
constexpr int kFaultsFound = 1;

struct NetworkFault {
  std::string node;
  std::string peer;  // a name, or an address that belongs to no node
  std::string from;  // addresses
  std::string to;
  std::string what;          // "udp/4789"
  int path_mtu = 0;          // that the node has measured; 0: unknown
  std::string problem = {};  // in the node's own words
};

bool IsOwnMachine(const std::string& address) {
  return address.empty() || address.starts_with("127.") || address == "0.0.0.0";
}

// Managers may know the address of a node on their own machine only as a local one.
std::string NodeAddress(const pb::Node& node) {
  const std::string& seen = node.status().addr();
  const std::string as_manager = base::HostOf(node.manager_status().addr());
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

int TunnelBytesAt(const std::string& address) {
  return address.find(':') == std::string::npos ? kTunnelBytes : kTunnelBytesOverIpv6;
}

// What there is to do besides letting larger packets pass.
std::string SmallerMtuAdvice(const NetworkFault& fault) {
  const std::string option = " with --opts com.docker.network.driver.mtu=";
  if (fault.path_mtu == 0) return ", or create networks" + option + "SIZE";
  const std::string size = std::to_string(fault.path_mtu);
  const std::string measured = "; only " + size + " bytes reach all nodes";
  if (fault.path_mtu < kLeastInside + TunnelBytesAt(fault.to)) return measured;
  return measured + ", and Docker Engines do not adapt. Or create all networks anew" + option +
         size + ", also the one with --ingress";
}

std::string Sentence(const NetworkFault& fault) {
  if (!fault.problem.empty()) return fault.node + ": " + fault.problem;
  if (fault.peer.empty()) return fault.node + " cannot reach " + fault.what + " nodes";
  const std::string way = "from " + fault.from + " to " + fault.to;
  if (fault.what == kNoGossip) {
    return fault.node + " has no contact with " + fault.peer +
           ": open TCP and UDP port 7946 between " + fault.from +
           " and all other nodes, in both directions";
  }
  if (const auto size = NumberBehind(fault.what, "mtu/")) {
    return fault.node + " cannot send large packets to " + fault.peer + ": let packets of " +
           std::to_string(*size + TunnelBytesAt(fault.to)) + " bytes pass " + way +
           SmallerMtuAdvice(fault);
  }
  if (fault.what.starts_with("ports/")) {
    const std::string ports = fault.what.substr(fault.what.find('/') + 1);
    return fault.peer + " does not answer " + fault.node + " at published TCP " +
           (ports.find(',') == std::string::npos ? "port " : "ports ") + ports +
           ": let such connections pass " + way + ", also in the rules for forwarding on " +
           fault.peer +
           ". If they are closed on purpose, set probe_ports: false in the network plugin of " +
           fault.node;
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
               int path_mtu, std::vector<NetworkFault>* out) {
  for (const std::string& part : Split(label, ';')) {
    const std::string entry = OneLine(Trim(part));
    if (entry.empty()) continue;
    const std::size_t space = entry.find(' ');
    NetworkFault fault{node.description().hostname(), "", NodeAddress(node), "", entry, path_mtu};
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

void AddProblems(const pb::Node& node, std::vector<NetworkFault>* out) {
  const auto& labels = node.description().engine().labels();
  for (const auto& [label, text] :
       std::map<std::string, std::string>(labels.begin(), labels.end())) {
    if (!label.starts_with(kProblemLabels)) continue;
    const std::string kind = label.substr(kProblemLabels.size());
    out->push_back({node.description().hostname(), "", NodeAddress(node), "", "problem/" + kind, 0,
                    text.empty() ? kind : OneLine(text)});
  }
}

bool HasOwnNetworksOnly(const pb::Node& node) {
  return HasLabel(node, kMembersLabel) && IsOwnMachine(LabelOf(node, kMembersLabel));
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
  bool certain = true;  // false: a node may have no contact, or has not measured yet
  bool alone = false;   // no two nodes share networks
  bool has_ingress = false;
  int engines = 0;
  // Of the nodes that measure, so many have tried these.
  int forwarding = 0;
  int ports = 0;
  int path_mtu = 0;  // the smallest; 0: unknown
  bool ipv6_needs_fragments = false;
};

// Of a node that has measured.
void AddResults(const pb::ListNodesResponse& all, const pb::Node& node, NetworkReport* report) {
  ++report->measured;
  int path_mtu = 0;
  for (const std::string& word : Split(LabelOf(node, kTriedLabel), ' ')) {
    if (word == "forwarding") ++report->forwarding;
    if (word == "ports") ++report->ports;
    path_mtu = NumberBehind(word, "mtu/").value_or(path_mtu);
  }
  if (path_mtu != 0 && (report->path_mtu == 0 || path_mtu < report->path_mtu)) {
    report->path_mtu = path_mtu;
    report->ipv6_needs_fragments =
        path_mtu < kLeastInsideForIpv6 + TunnelBytesAt(NodeAddress(node));
  }
  AddFaults(all, node, LabelOf(node, kFaultsLabel), path_mtu, &report->faults);
}

// Older nodes do not say when they have.
bool HasMeasured(const pb::Node& node) {
  return HasLabel(node, kTriedLabel) ? !LabelOf(node, kTriedLabel).empty()
                                     : HasLabel(node, kFaultsLabel);
}

void AddUnmeasured(const pb::Node& node, NetworkReport* report) {
  report->certain = false;
  report->notes += Escaped(node.description().hostname());
  report->notes += !report->has_ingress
                       ? " cannot measure without an ingress network; create one with `swarmctl "
                         "network create --name ingress --ingress`\n"
                       : " has not measured yet; ask again in half a minute\n";
}

// The lines that say how far "No faults" goes.
std::string Coverage(const NetworkReport& report) {
  if (report.alone) return "Not tried: any path, because that takes a second node\n";
  std::vector<std::string> tried = {"gossip", "tunnels"};
  std::vector<std::string> left;
  if (report.path_mtu != 0)
    tried.push_back("packets of " + std::to_string(report.path_mtu) + " bytes");
  const auto add = [&](int nodes, const std::string& what, const std::string& preposition) {
    if (nodes == 0) return left.push_back(what);
    if (nodes == report.measured) return tried.push_back(what);
    tried.push_back(what + preposition + std::to_string(nodes) + " of " +
                    std::to_string(report.measured) + " nodes");
  };
  add(report.forwarding, "forwarding", " on ");
  add(report.ports, "published TCP ports", " from ");
  left.emplace_back(report.ports == 0 ? "other published ports"
                                      : "TCP ports beyond the lowest 16 or without a listener, "
                                        "ports of UDP, SCTP or mode host");
  left.emplace_back("encryption");
  if (report.ipv6_needs_fragments) left.emplace_back("the fragments that IPv6 needs at this size");
  if (report.engines > 0) left.emplace_back("paths from Docker Engines");
  left.emplace_back("changes of the last minute");
  return "Tried: " + Join(tried, ", ") + "\nNot tried: " + Join(left, ", ") + "\n";
}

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

// Who is limited to stacks does not see the attachments of nodes.
bool HasIngress(Client& client, const pb::ListNodesResponse& all) {
  const auto is_attached = [](const pb::Node& node) { return !node.attachments().empty(); };
  if (std::ranges::any_of(all.nodes(), is_attached)) return true;
  const auto list =
      client.Call<pb::ListNetworksResponse>("ListNetworks", pb::ListNetworksRequest());
  return list.ok() && std::ranges::any_of(list->networks(), [](const pb::Network& network) {
           return network.spec().ingress();
         });
}

NetworkReport ReadReport(const pb::ListNodesResponse& all, bool has_ingress, WallTime now) {
  NetworkReport report;
  const Circle circle = LargestCircle(all);
  report.has_ingress = has_ingress;
  report.alone = std::ranges::count_if(all.nodes(), [](const pb::Node& node) {
                   return IsReady(node) && CarriesNetworks(node) && !HasOwnNetworksOnly(node);
                 }) < 2;
  for (const pb::Node& node : all.nodes()) {
    const std::string name = Escaped(node.description().hostname());
    const bool measures = HasLabel(node, kFaultsLabel) || HasLabel(node, kMembersLabel);
    if (IsReady(node)) AddProblems(node, &report.faults);
    if (!IsReady(node)) {
      report.notes += name + " is not ready, so it is left out\n";
    } else if (!CarriesNetworks(node)) {
      report.notes += name + " carries no networks: it has no plugin for them\n";
    } else if (!measures && HasLabel(node, kExecutorsLabel)) {
      AddUnmeasured(node, &report);
    } else if (HasOwnNetworksOnly(node)) {
      report.notes += name + " has a loopback address, so its networks are for its own tasks\n";
    } else if (AddOutsider(circle, node, now, &report)) {
      continue;
    } else if (!measures) {
      ++report.engines;
      report.notes += name + " does not check whom it reaches: only swarmd does, not Docker\n";
    } else {
      AddResults(all, node, &report);
      if (report.alone) continue;
      if (!HasMeasured(node) || !report.has_ingress) {
        AddUnmeasured(node, &report);
      } else if (!HasLabel(node, kTriedLabel)) {
        report.notes += name + " tries only gossip and tunnels; upgrade its swarmd\n";
      }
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
  const NetworkReport report = ReadReport(nodes, HasIngress(run.client, nodes), run.now);
  if (!report.faults.empty()) run.exit_code = kFaultsFound;
  if (form == Form::kText) {
    for (const NetworkFault& fault : report.faults) run.out += Escaped(Sentence(fault)) + "\n";
    run.out += report.notes;
    if (report.faults.empty() && report.certain && report.measured > 0) {
      run.out += "No faults: " + std::to_string(report.measured) +
                 (report.measured == 1 ? " node reaches" : " nodes reach") + " all others\n" +
                 Coverage(report);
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
    for (std::size_t i = 0; i < values.size(); ++i) object[ToLower(columns[i].title)] = values[i];
  }
  run.out += base::WriteJson(list, 1) + "\n";
  return Status::Ok();
}

}  // namespace

Command NetworkCheckCommand() {
  Command out{"check",        {}, "",   "Find nodes that cannot reach each other",
              {FormatFlag()}, {}, Check};
  out.about =
      "Nodes try the paths of overlay networks all the time: UDP 4789, TCP and UDP 7946, large\n"
      "packets, forwarding and published TCP ports. This lists their faults with the cures, or "
      "what\n"
      "they have tried. The exit code is 1 if there is a fault.";
  return out;
}

}  // namespace swarm::ctl
