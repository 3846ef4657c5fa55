#include "network_report/report.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "base/host_port.h"
#include "base/strings.h"
#include "conditions/faults.h"
#include "conditions/node_report.h"
#include "network_report/encryption.h"
#include "network_report/failing_ports.h"
#include "swarm/times.h"
#include "words.h"

namespace swarm::network_report {
namespace {

// Nodes send their description every 20 seconds, so a label may lag behind a change.
constexpr Duration kMaxLabelDelay = std::chrono::seconds(30);
// The smallest MTU that a network with IPv6 can have.
constexpr int kMinIpv6Mtu = 1280;

bool IsOwnMachine(const std::string& address) {
  return address.empty() || address.starts_with("127.") || address == "0.0.0.0";
}

bool CarriesNetworks(const Node& node) { return CarriesOverlays(node.description()); }

bool IsReady(const Node& node) { return node.status().state() == pb::NodeStatus::READY; }

using conditions::NodeFact;

bool Reports(const Node& node, NodeFact fact) { return conditions::Has(node.description(), fact); }

const std::string& Reported(const Node& node, NodeFact fact) {
  return conditions::ValueOf(node.description(), fact);
}

bool GossipsOnlyOnLoopback(const Node& node) {
  return Reports(node, NodeFact::kMembers) && IsOwnMachine(Reported(node, NodeFact::kMembers));
}

bool HasMeasured(const Node& node) { return !Reported(node, NodeFact::kTried).empty(); }

const std::string& NameOf(const Node& node) { return node.description().hostname(); }

// A group of nodes that exchange gossip.
struct GossipGroup {
  const Node* reporter = nullptr;  // the node that reports the group
  std::set<std::string> addresses;
  // Addresses that match no known node. A node can be configured to gossip at another address.
  std::vector<std::string> unknown_addresses;

  bool Has(const Node& node) const {
    return &node == reporter ||
           (addresses.contains(NodeAddress(node)) && !Reports(node, NodeFact::kAlone));
  }
};

class ReportBuilder {
 public:
  ReportBuilder(const std::vector<const Node*>& nodes, bool has_ingress, WallTime now)
      : nodes_(nodes), now_(now) {
    report_.has_ingress = has_ingress;
    for (const Node* node : nodes) {
      for (const std::string& address : {node->status().addr(), NodeAddress(*node)}) {
        // A machine that has rejoined shares its address with its former node. Prefer the ready
        // node.
        const Node*& known = by_address_[address];
        if (known == nullptr || (IsReady(*node) && !IsReady(*known))) known = node;
      }
    }
  }

  Report Read() && {
    FindLargestGossipGroup();
    report_.alone =
        std::ranges::count_if(nodes_, [](const Node* node) {
          return IsReady(*node) && CarriesNetworks(*node) && !GossipsOnlyOnLoopback(*node);
        }) < 2;
    for (const Node* node : nodes_) ReadNode(*node);
    for (const Node* node : nodes_) {
      if (IsReady(*node)) ReadFailingPorts(*node);
    }
    DropDuplicatePortFaults();
    return std::move(report_);
  }

 private:
  const Node* NodeAt(const std::string& address) const {
    const auto found = by_address_.find(address);
    return found == by_address_.end() ? nullptr : found->second;
  }
  void Note(const Node& node, const std::string& text) {
    report_.notes.push_back(NameOf(node) + text);
  }
  void NoteUntested(const Node& node, const std::string& text) {
    Note(node, text);
    if (!report_.alone) report_.untested.push_back(NameOf(node));
  }
  void NoteUncertain(const Node& node, const std::string& text) {
    report_.certain = false;
    NoteUntested(node, text);
  }
  void NoteUnmeasured(const Node& node) {
    NoteUncertain(node, report_.has_ingress
                            ? " has not measured yet; ask again in half a minute"
                            : " cannot measure without an ingress network; create one with "
                              "`swarmctl network create --name ingress --ingress`");
  }

  // Among equally large groups, prefers a group that a manager reports.
  void FindLargestGossipGroup() {
    const auto rank = [](const GossipGroup& group) {
      const Node& reporter = *group.reporter;
      return std::pair(group.addresses.size(),
                       reporter.has_manager_status() || reporter.role() == pb::MANAGER);
    };
    for (const Node* node : nodes_) {
      if (!IsReady(*node) || !Reports(*node, NodeFact::kMembers)) continue;
      const std::vector<std::string> addresses =
          base::Split(Reported(*node, NodeFact::kMembers), ' ');
      GossipGroup group{node, {addresses.begin(), addresses.end()}, {}};
      if (IsOwnMachine(addresses.front())) continue;
      if (gossip_group_.reporter == nullptr || rank(group) > rank(gossip_group_))
        gossip_group_ = std::move(group);
    }
    for (const std::string& address : gossip_group_.addresses) {
      if (NodeAt(address) == nullptr) gossip_group_.unknown_addresses.push_back(address);
    }
  }

  void ReadNode(const Node& node) {
    if (!IsReady(node)) return Note(node, " is not ready, so it was not checked");
    ReadProblems(node);
    const bool measures = Reports(node, NodeFact::kPathFaults) || Reports(node, NodeFact::kMembers);
    if (!CarriesNetworks(node)) return Note(node, " has no network plugin");
    if (!measures && Reports(node, NodeFact::kExecutors)) return NoteUnmeasured(node);
    if (GossipsOnlyOnLoopback(node))
      return Note(node, " has a loopback address, so its networks connect only its own tasks");
    if (ReportIfOutsideGossipGroup(node)) return;
    if (!measures) {
      ++report_.engines;
      return NoteUntested(node, " does not check its connections: only swarmd does, not Docker");
    }
    ReadResults(node);
    if (report_.alone) return;
    if (!HasMeasured(node) || !report_.has_ingress) NoteUnmeasured(node);
  }

  void ReadProblems(const Node& node) {
    for (const auto& [kind, text] :
         conditions::FaultsOf(node.description(), conditions::FaultKind::kNetwork)) {
      report_.faults.push_back(
          {&node, "", NodeAddress(node), "", "problem/" + kind, 0, text.empty() ? kind : text});
    }
  }

  // If the node is not in the largest gossip group, adds a fault or a note and returns true.
  bool ReportIfOutsideGossipGroup(const Node& node) {
    if (gossip_group_.reporter == nullptr || gossip_group_.Has(node)) return false;
    // A node also drops out of the gossip while its swarmd restarts. So it is no fault yet if this
    // node or the group's reporter has changed only recently.
    const auto changed_recently = [this](const Node& one) {
      return now_ - ToWallTime(one.meta().updated_at()) < kMaxLabelDelay;
    };
    const bool reports_alone = Reports(node, NodeFact::kAlone);
    if (!reports_alone && !gossip_group_.unknown_addresses.empty() &&
        !Reports(node, NodeFact::kMembers)) {
      // A swarmd node that checks its paths, but reports no group, belongs to another node's group.
      if (Reports(node, NodeFact::kPathFaults)) return false;
      NoteUncertain(node,
                    " has no contact with the other nodes on port 7946, unless they know it as " +
                        base::Join(gossip_group_.unknown_addresses, " or "));
    } else if (!reports_alone &&
               (changed_recently(node) || changed_recently(*gossip_group_.reporter))) {
      NoteUncertain(node, " has not contacted the other nodes yet; ask again in half a minute");
    } else {
      report_.faults.push_back({&node, NameOf(*gossip_group_.reporter), NodeAddress(node),
                                NodeAddress(*gossip_group_.reporter), kNoGossip});
    }
    return true;
  }

  // Adds the node's measurements to the report. Call it only if HasMeasured is true for the node.
  void ReadResults(const Node& node) {
    ++report_.measured;
    int path_mtu = 0;
    for (const std::string& word : base::Split(Reported(node, NodeFact::kTried), ' ')) {
      if (word == "forwarding") ++report_.forwarding;
      if (word == "ports") ++report_.ports;
      path_mtu = NumberAfter(word, "mtu/").value_or(path_mtu);
    }
    if (path_mtu != 0 && (report_.path_mtu == 0 || path_mtu < report_.path_mtu)) {
      report_.path_mtu = path_mtu;
      report_.ipv6_needs_fragments = path_mtu < kMinIpv6Mtu + TunnelBytesAt(NodeAddress(node));
    }
    for (const std::string& part : base::Split(Reported(node, NodeFact::kPathFaults), ';')) {
      const std::string entry(base::Trim(part));
      if (entry.empty()) continue;
      const std::size_t space = entry.find(' ');
      Fault fault{&node, "", NodeAddress(node), "", entry, path_mtu};
      if (space != std::string::npos && !entry.ends_with(" more")) {
        fault.to = entry.substr(0, space);
        fault.what = entry.substr(space + 1);
        const Node* peer = NodeAt(fault.to);
        // The network is not at fault if the peer is down.
        if (peer != nullptr && peer->status().state() == pb::NodeStatus::DOWN) continue;
        fault.peer = peer == nullptr ? fault.to : NameOf(*peer);
      }
      report_.faults.push_back(std::move(fault));
    }
  }

  void ReadFailingPorts(const Node& node) {
    using Cause = FailingPort::Cause;
    for (const std::string& entry :
         base::SplitNonEmpty(Reported(node, NodeFact::kFailingPorts), " ")) {
      const std::string where = entry.substr(0, entry.find('/'));
      FailingPort failing{.node = &node, .peer = NodeAt(where)};
      if (where == kOwnTasks) failing.cause = Cause::kOwnTask;
      if (where == kTakenTcp) failing.cause = Cause::kTakenTcp;
      if (where == kTakenUdp) failing.cause = Cause::kTakenUdp;
      if (failing.cause == Cause::kOtherNode && failing.peer != nullptr && !IsReady(*failing.peer))
        continue;
      for (const std::string& word : base::SplitNonEmpty(entry.substr(where.size()), "/,")) {
        failing.port = static_cast<std::uint16_t>(NumberAfter(word, "").value_or(0));
        if (failing.port != 0) report_.failing_ports.push_back(failing);
      }
    }
  }

  // If a node cannot reach its own task at a port, drops the reports of other nodes that cannot
  // reach that node's task at that port. For each remaining report about another node's task, adds
  // a fault between the two nodes, unless the report already has such a fault.
  void DropDuplicatePortFaults() {
    std::set<std::pair<const Node*, std::uint16_t>> own;
    for (const FailingPort& one : report_.failing_ports) {
      if (one.cause == FailingPort::Cause::kOwnTask) own.emplace(one.node, one.port);
    }
    std::erase_if(report_.failing_ports,
                  [&own](const FailingPort& one) { return own.contains({one.peer, one.port}); });
    std::set<std::pair<const Node*, std::string>> explained;
    for (const Fault& fault : report_.faults) explained.emplace(fault.node, fault.peer);
    for (const FailingPort& one : report_.failing_ports) {
      if (one.peer == nullptr || !explained.emplace(one.node, NameOf(*one.peer)).second) continue;
      report_.faults.push_back(
          {one.node, NameOf(*one.peer), NodeAddress(*one.node), NodeAddress(*one.peer), "tasks"});
    }
  }

  const std::vector<const Node*>& nodes_;
  const WallTime now_;
  std::map<std::string, const Node*> by_address_;
  GossipGroup gossip_group_;
  Report report_;
};

}  // namespace

// A manager may see the node on its own machine only at a loopback address. In that case, the
// address that the node advertises as a manager is used.
std::string NodeAddress(const Node& node) {
  const std::string& seen = node.status().addr();
  const std::string as_manager = base::HostOf(node.manager_status().addr());
  return IsOwnMachine(seen) && !as_manager.empty() ? as_manager : seen;
}

Report ReadReport(const std::vector<const Node*>& nodes, bool has_ingress, WallTime now) {
  return ReportBuilder(nodes, has_ingress, now).Read();
}

}  // namespace swarm::network_report
