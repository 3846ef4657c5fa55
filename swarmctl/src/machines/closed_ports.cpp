#include "machines/closed_ports.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "base/host_port.h"
#include "cluster/join_command.h"
#include "conditions/node_report.h"
#include "network_report/report.h"
#include "networks/network_check.h"
#include "output/words.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

// How long to wait for the nodes to test their connections to each other. A node reports a fault
// after about 20 seconds.
constexpr Duration kPathMeasurementTimeout = std::chrono::seconds(75);

struct PathEnd {
  std::string name;
  std::string address;
};

PathEnd EndOf(const pb::Node& node) {
  return {node.description().hostname(), network_report::NodeAddress(node)};
}

// Like EndOf, but with the address for overlay traffic (--data-path-addr), if the node has one.
PathEnd OverlayEndOf(const pb::Node& node) {
  const std::string& address =
      conditions::ValueOf(node.description(), conditions::NodeFact::kDataPath);
  return address.empty() ? EndOf(node) : PathEnd{EndOf(node).name, address};
}

class FirewallRules {
 public:
  // Adds rules that open `ports` in both directions, because a node cannot tell in which direction
  // its packets are lost. `ports` have the form "udp/4789".
  void Open(const PathEnd& one, const PathEnd& other, const std::vector<std::string>& ports) {
    for (const std::string& port : ports) {
      OpenAt(one, other, port);
      OpenAt(other, one, port);
    }
  }

  // Returns the ufw or firewalld commands that add the rules, or "" if there are no rules.
  std::string Text(bool firewalld) const {
    std::string text;
    for (const auto& [rule, ports] : ports_) {
      const auto& [machine, from, protocol] = rule;
      absl::StrAppend(&text, "\n  run on ", OneLine(machine), ": ");
      if (!firewalld) {
        absl::StrAppend(&text, "ufw allow from ", from, " to any port ",
                        Join(std::vector(ports.begin(), ports.end()), ","), " proto ", protocol);
        continue;
      }
      text += "firewall-cmd --permanent";
      for (const std::string& port : ports) {
        absl::StrAppend(
            &text, " --add-rich-rule='rule family=", !from.contains(':') ? "ipv4" : "ipv6",
            " source address=", from, " port port=", port, " protocol=", protocol, " accept'");
      }
      text += " && firewall-cmd --reload";
    }
    if (text.empty()) return text;
    return "These commands open the ports. If your provider has a firewall, open them there too:" +
           text;
  }

 private:
  void OpenAt(const PathEnd& to, const PathEnd& from, const std::string& port) {
    // Validate these texts: they come from the nodes, and the user will run the commands as root.
    const std::string protocol = port.substr(0, 3);
    const std::string number = port.substr(std::min<std::size_t>(4, port.size()));
    if ((protocol == "tcp" || protocol == "udp") && base::IpAddress::Parse(from.address) &&
        base::HostPort{"", number}.port_number())
      ports_[{to.name + " (" + to.address + ")", from.address, protocol}].insert(number);
  }

  // By the machine that gets the rule, the source address and the protocol.
  std::map<std::tuple<std::string, std::string, std::string>, std::set<std::string>> ports_;
};

// Returns the gossip ports and the VXLAN port. Nodes test VXLAN only once gossip works. If the
// suggested rules left out the VXLAN port, the user would have to change the firewall twice.
std::vector<std::string> OverlayPorts(Client& client) {
  const auto cluster = TheCluster(client);
  const std::uint32_t port = cluster.ok() ? cluster->vxlanudpport() : 0;
  return {"tcp/7946", "udp/7946", absl::StrCat("udp/", port == 0 ? 4789 : port)};
}

std::string ManagerPortOf(const pb::Node& node) {
  return "tcp/" + base::HostPort::Split(node.manager_status().addr()).port;
}

bool IsReachableManager(const pb::Node& node) {
  return node.manager_status().reachability() == pb::RaftMemberStatus::REACHABLE;
}

struct PathFindings {
  std::vector<std::string> faults;
  FirewallRules rules;
  bool complete = false;
  bool measured = false;  // false if these nodes have no overlay networks to test
};

PathFindings ReadPaths(Invocation& run, const pb::ListNodesResponse& nodes,
                       const std::set<std::string>& new_ids) {
  std::vector<const pb::Node*> all;
  std::set<std::string> new_names;
  bool ready = true;
  for (const pb::Node& node : nodes.nodes()) {
    all.push_back(&node);
    if (!new_ids.contains(node.id())) continue;
    new_names.insert(node.description().hostname());
    ready = ready && node.status().state() == pb::NodeStatus::READY;
  }
  const network_report::Report report =
      network_report::ReadReport(all, HasIngress(run.client, nodes), run.environment.now());
  PathFindings found;
  std::set<std::string> faulty;
  found.measured = report.has_ingress && !report.alone && report.measured > 0;
  for (const network_report::Fault& fault : report.faults) {
    if (!new_ids.contains(fault.node->id()) && !new_names.contains(fault.peer)) continue;
    found.faults.push_back(Sentence(fault));
    faulty.insert({fault.node->description().hostname(), fault.peer});
    if (fault.what != network_report::kNoGossip) {
      found.rules.Open(OverlayEndOf(*fault.node), {fault.peer, fault.to}, {fault.what});
      continue;
    }
    const std::vector<std::string> ports = OverlayPorts(run.client);
    for (const pb::Node* other : all) {
      if (other != fault.node && other->status().state() == pb::NodeStatus::READY)
        found.rules.Open(OverlayEndOf(*fault.node), OverlayEndOf(*other), ports);
    }
  }
  // While there is a fault, some nodes never finish measuring, so wait only for the new nodes.
  const bool known = found.faults.empty()
                         ? report.certain
                         : std::ranges::none_of(report.untested, [&](const std::string& name) {
                             return new_names.contains(name) && !faulty.contains(name);
                           });
  found.complete = ready && (known || !report.has_ingress);
  return found;
}

// Probes the managers' port directly. Overlay networks do not use it, so the nodes' reports do not
// cover it.
void ProbeManagers(const RemoteMachine& machine, const pb::ListNodesResponse& nodes,
                   PathFindings* found) {
  for (const pb::Node& node : nodes.nodes()) {
    if (!IsReachableManager(node) || node.id() == machine.facts().node_id) continue;
    const PortProbe probe = machine.Probe(node.manager_status().addr());
    if (!probe.closed) continue;
    found->faults.push_back(machine.host() + " cannot connect to the manager " +
                            node.description().hostname() + " at " + node.manager_status().addr());
    found->rules.Open({machine.host(), probe.from}, EndOf(node), {ManagerPortOf(node)});
  }
}

}  // namespace

Status ExplainFailedJoin(Invocation& run, const RemoteMachine& machine, const Status& error) {
  const auto nodes = run.client.Call(pb::Control::kListNodes, pb::ListNodesRequest());
  const auto manager = AddressToJoin(run.client);
  if (error.code() != Code::kFailedPrecondition || !nodes.ok() || !manager.ok()) return error;
  const PortProbe probe = machine.Probe(*manager);
  // A new manager must also accept connections. That cannot be tested from the machine itself, so
  // suspect any active firewall.
  const bool may_block = run.flags.String("role") == "manager" && !machine.facts().firewall.empty();
  if (!probe.closed && !may_block) return error;
  // List all ports, so that the next attempt does not fail at another closed port.
  std::vector<std::string> ports = OverlayPorts(run.client);
  ports.push_back("tcp/" + base::HostPort::Split(*manager).port);
  FirewallRules rules;
  for (const pb::Node& node : nodes->nodes()) {
    if (node.status().state() == pb::NodeStatus::READY)
      rules.Open({machine.host(), probe.from}, EndOf(node), ports);
  }
  const Status cause =
      probe.closed ? machine.Error("it cannot connect to the manager at " + *manager) : error;
  return cause.WithMessage(cause.message() +
                           "\nhint: open the cluster's ports, and run this command again. " +
                           rules.Text(machine.facts().firewall == "firewalld"));
}

Status CheckReachesManager(Invocation& run, const RemoteMachine& machine) {
  SWARM_ASSIGN_OR_RETURN(const std::string manager, AddressToJoin(run.client));
  if (!machine.Probe(manager).closed) return {};
  return ExplainFailedJoin(run, machine, machine.Error("it cannot connect to " + manager));
}

void CheckNetworkOf(Invocation& run, const std::vector<RemoteMachine>& added) {
  std::set<std::string> ids;
  bool firewalld = false;
  for (const RemoteMachine& machine : added) {
    ids.insert(machine.facts().node_id);
    firewalld = firewalld || machine.facts().firewall == "firewalld";
  }
  run.out += "Checking the network between the nodes.\n";
  run.Flush();
  const SteadyTime end = run.environment.steady() + kPathMeasurementTimeout;
  PathFindings found;
  do {
    const auto nodes = run.client.Call(pb::Control::kListNodes, pb::ListNodesRequest());
    if (!nodes.ok()) continue;
    found = ReadPaths(run, *nodes, ids);
    if (!found.complete) continue;
    for (const RemoteMachine& machine : added) ProbeManagers(machine, *nodes, &found);
  } while (!found.complete && run.environment.steady() < end &&
           run.client.TimeLeft() != Duration(0) &&
           run.environment.pause(std::chrono::milliseconds(500)));
  for (const std::string& fault : found.faults) run.Warn(OneLine(fault));
  if (const std::string rules = found.rules.Text(firewalld); !rules.empty())
    run.err +=
        rules +
        "\nAfter a minute, run `swarmctl network check` to see whether the ports are open.\n";
  if (!found.faults.empty()) return;
  if (found.complete && found.measured) {
    run.out += "The check has found no closed port.\n";
  } else {
    run.Warn("the nodes have not tested their connections; `swarmctl network check` says why");
  }
}

}  // namespace swarm::ctl
