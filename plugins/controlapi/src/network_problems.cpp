#include "network_problems.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "constraint/needs.h"
#include "mesh/ports.h"
#include "network_report/encryption.h"
#include "network_report/report.h"
#include "node_problems.h"
#include "plugin_list/plugin_list.h"
#include "service_problems.h"
#include "swarm/times.h"

namespace swarm::controlapi {
namespace {

using network_report::FailingPort;
using network_report::Fault;
using Cause = FailingPort::Cause;

// The delay before a notification. Nodes report only faults that have lasted 15 seconds, but a
// report remains for some seconds after a repair, and such a stale report must not be notified.
constexpr Duration kNetworkNotifyDelay = std::chrono::seconds(15);

void AddFaultsOfNode(const pb::Node& node, const std::vector<const Fault*>& faults,
                     ProblemList* out) {
  // A fault in reaching another node's published ports does not affect visitors.
  const auto harms = [](const Fault* fault) { return !fault->what.starts_with("ports/"); };
  const auto harmful = std::ranges::find_if(faults, harms);
  std::string detail = Sentence(harmful != faults.end() ? **harmful : *faults.front());
  if (faults.size() > 1) absl::StrAppend(&detail, " (and ", faults.size() - 1, " more)");
  out->problems.push_back(
      {.key = ProblemKey("node", node.id(), "network"),
       .subject = "Node",
       .name = plugin_list::NameOf(node),
       .summary = "has a network fault",
       .detail = std::move(detail),
       .recovery = "no longer has a network fault",
       .notify_after = kNetworkNotifyDelay,
       .urgent = harmful != faults.end(),
       .severity = harmful != faults.end() ? Severity::kDegraded : Severity::kWarning,
       .since = ToWallTime(node.meta().updated_at()),
       .command = "swarmctl network check"});
}

void AddFaults(const network_report::Report& report, ProblemList* out) {
  std::set<const pb::Node*> with_taken_ports;
  for (const FailingPort& one : report.failing_ports) {
    if (one.cause >= Cause::kTakenTcp) with_taken_ports.insert(one.node);
  }
  std::map<std::string, std::vector<const Fault*>> by_node;
  for (const Fault& fault : report.faults) {
    // These two faults are reported elsewhere: as the condition helper-hung, and as a problem of
    // the service.
    if (fault.what == "problem/helper" ||
        (fault.what == "problem/ports" && with_taken_ports.contains(fault.node)))
      continue;
    by_node[fault.node->id()].push_back(&fault);
  }
  std::vector<std::string> without_routes;
  for (const auto& [id, faults] : by_node) {
    const pb::Node& node = *faults.front()->node;
    AddFaultsOfNode(node, faults, out);
    without_routes.push_back(plugin_list::NameOf(node));
  }
  // Also mention the faults in the list of checks that were not made. A grant that is limited to
  // stacks sees that list, but does not see the problems of nodes.
  if (!without_routes.empty())
    out->unchecked.push_back("whether tasks reach each other, because of network faults at " +
                             SomeNames(without_routes));
}

// Returns the name by which the service's users know a port of the routing mesh, or "" if the port
// is not the service's.
std::string NameOfPort(const pb::Service& service, const FailingPort& failing) {
  const auto protocol =
      failing.cause == Cause::kTakenUdp ? pb::PortConfig::UDP : pb::PortConfig::TCP;
  for (const pb::PortConfig& port : service.endpoint().ports()) {
    if (port.published_port() == failing.port && port.protocol() == protocol)
      return absl::StrCat(protocol == pb::PortConfig::UDP ? "UDP" : "TCP", " port ", failing.port);
  }
  for (const auto& [target, mesh_port] : mesh::MeshPortsOf(service.endpoint())) {
    if (mesh_port == failing.port && failing.cause < Cause::kTakenTcp)
      return absl::StrCat("port ", target, " of its domain");
  }
  return "";
}

void AddFailingPort(const pb::Service& service, const FailingPort& failing, const std::string& port,
                    Problem* problem) {
  const std::string node = plugin_list::NameOf(*failing.node);
  problem->since = ToWallTime(failing.node->meta().updated_at());
  if (failing.cause == Cause::kOtherNode) {
    const std::string peer =
        failing.peer != nullptr ? plugin_list::NameOf(*failing.peer) : "another node";
    problem->detail = node + " gets no answer from its task on " + peer + " at " + port;
    problem->command = "swarmctl network check";
  } else if (failing.cause == Cause::kOwnTask) {
    problem->detail = "its task on " + node + " no longer accepts connections at " + port;
    problem->command =
        "swarmctl service logs " + service.spec().annotations().name() + " --tail 20";
  } else {
    problem->detail = node + " cannot open " + port +
                      ". Stop the program that uses it there, or publish another port";
    problem->command = absl::StrCat("ss -ap", failing.cause == Cause::kTakenUdp ? "u" : "t",
                                    "n sport = :", failing.port);
    problem->run_on = failing.node->id();
  }
}

void AddFailingPorts(const std::vector<FailingPort>& all, const View& view, ProblemList* out) {
  if (all.empty()) return;
  std::multimap<std::uint32_t, const FailingPort*> by_port;
  for (const FailingPort& one : all) by_port.emplace(one.port, &one);
  (void)view.ForEach<pb::Service>(By::All(), [&](const pb::Service& service) {
    std::set<std::uint32_t> ports;
    for (const pb::PortConfig& port : service.endpoint().ports())
      ports.insert(port.published_port());
    for (const auto& mesh : mesh::MeshPortsOf(service.endpoint())) ports.insert(mesh.second);
    Problem problem = ProblemOf(service, ProblemKey("service", service.id(), "unreachable"),
                                "fails for the visitors of some nodes", "");
    std::set<const pb::Node*> nodes;
    for (const std::uint32_t number : ports) {
      for (auto [at, end] = by_port.equal_range(number); at != end; ++at) {
        const std::string port = NameOfPort(service, *at->second);
        if (port.empty()) continue;
        if (nodes.empty()) AddFailingPort(service, *at->second, port, &problem);
        nodes.insert(at->second->node);
      }
    }
    if (nodes.empty()) return true;
    if (nodes.size() > 1)
      absl::StrAppend(&problem.detail, " (", nodes.size(), " nodes are affected)");
    problem.recovery = "can be reached again";
    problem.notify_after = kNetworkNotifyDelay;
    problem.severity = Severity::kDegraded;
    out->problems.push_back(std::move(problem));
    return true;
  });
}

void AddUnencryptedTraffic(const std::vector<const pb::Node*>& nodes, const View& view,
                           ProblemList* out) {
  int carriers = 0;
  std::vector<std::string> exposed;
  for (const pb::Node* node : nodes) {
    if (!network_report::CarriesOverlays(node->description())) continue;
    ++carriers;
    if (network_report::HasPublicDataPath(*node)) exposed.push_back(plugin_list::NameOf(*node));
  }
  if (carriers < 2 || exposed.empty()) return;
  const auto clusters = view.Find<pb::Cluster>(By::All());
  const auto networks = view.Find<pb::Network>(By::All());
  const auto is_unencrypted = [](const auto& network) {
    return constraint::DriverOf(*network) == "overlay" &&
           !network_report::HasEncryptedOption(network->spec());
  };
  if (!clusters.ok() || clusters->empty() || !networks.ok() ||
      network_report::EncryptionSetting(clusters->front()->spec()).has_value() ||
      std::ranges::none_of(*networks, is_unencrypted))
    return;
  std::string obstacle;
  for (const pb::Node* node : nodes) {
    const Status able = network_report::CheckCanEncrypt(node->description());
    if (!able.ok() && obstacle.empty())
      obstacle = ". Before you can encrypt, fix or remove node " + plugin_list::NameOf(*node) +
                 ": " + able.message();
  }
  out->problems.push_back(
      {.key = ProblemKey("cluster", "traffic", "unencrypted"),
       .subject = "Traffic between nodes",
       .name = "",
       .summary = "is not encrypted",
       .detail = "it uses the public addresses of " + SomeNames(exposed) +
                 ", and includes decrypted HTTPS requests. To accept that, run `swarmctl cluster "
                 "update --encrypt=false`" +
                 obstacle,
       .recovery = "is encrypted now, or was accepted as it is",
       .notify_after = kNetworkNotifyDelay,
       .command = "swarmctl cluster update --encrypt"});
}

}  // namespace

void FindNetworkProblems(const std::vector<const pb::Node*>& nodes, const View& view, WallTime now,
                         ProblemList* out) {
  const auto is_attached = [](const pb::Node* node) { return !node->attachments().empty(); };
  const network_report::Report report =
      network_report::ReadReport(nodes, std::ranges::any_of(nodes, is_attached), now);
  AddFaults(report, out);
  AddUnencryptedTraffic(nodes, view, out);
  AddFailingPorts(report.failing_ports, view, out);
  if (!report.untested.empty())
    out->unchecked.push_back("the network paths from " + SomeNames(report.untested) +
                             "; `swarmctl network check` says why");
}

}  // namespace swarm::controlapi
