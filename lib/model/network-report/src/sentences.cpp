#include <absl/strings/str_cat.h>

#include <utility>

#include "base/strings.h"
#include "network_report/report.h"
#include "words.h"

namespace swarm::network_report {
namespace {

// The smallest MTU that a network can have.
constexpr int kMinNetworkMtu = 576;

// Returns advice on lowering the MTU, as an alternative to letting larger packets pass.
std::string SmallerMtuAdvice(const Fault& fault) {
  const std::string option = " with --opts com.docker.network.driver.mtu=";
  if (fault.path_mtu == 0) return ", or create networks" + option + "SIZE";
  const std::string size = std::to_string(fault.path_mtu);
  const std::string measured = "; only " + size + " bytes reach all nodes";
  if (fault.path_mtu < kMinNetworkMtu + TunnelBytesAt(fault.to)) return measured;
  return measured + ", and Docker Engines do not adapt. Or recreate all networks" + option + size +
         ", including the ingress network (--ingress)";
}

}  // namespace

std::string Sentence(const Fault& fault) {
  const std::string& node = fault.node->description().hostname();
  if (!fault.problem.empty()) return node + ": " + fault.problem;
  if (fault.peer.empty()) return node + " cannot reach " + fault.what + " nodes";
  const std::string way = "from " + fault.from + " to " + fault.to;
  if (fault.what == kNoGossip) {
    return node + " has no contact with " + fault.peer + ": open TCP and UDP port 7946 between " +
           fault.from + " and all other nodes, in both directions";
  }
  if (const auto size = NumberAfter(fault.what, "mtu/")) {
    return node + " cannot send large packets to " + fault.peer + ": let packets of " +
           std::to_string(*size + TunnelBytesAt(fault.to)) + " bytes pass " + way +
           SmallerMtuAdvice(fault);
  }
  if (fault.what.starts_with("ports/")) {
    const std::string ports = fault.what.substr(fault.what.find('/') + 1);
    return fault.peer + " does not answer " + node + " at published TCP " +
           (!ports.contains(',') ? "port " : "ports ") + ports + ": let such connections pass " +
           way + ", also in the rules for forwarding on " + fault.peer +
           ". If they are closed on purpose, set probe_ports: false in the network plugin of " +
           node;
  }
  if (fault.what == "tasks") {
    return node + " gets no answer from the tasks on " + fault.peer +
           " at their published ports and domains: allow packets " + way;
  }
  for (const auto& [kind, protocol] : {std::pair("udp/", "UDP"), std::pair("tcp/", "TCP")}) {
    const auto port = NumberAfter(fault.what, kind);
    if (!port) continue;
    return absl::StrCat(node, " cannot reach ", fault.peer, ": ", protocol, " port ", *port,
                        " is closed; open it ", way);
  }
  return node + " cannot reach " + fault.peer + ": " + fault.what;
}

std::string Coverage(const Report& report) {
  if (report.alone)
    return "Not tried: paths between nodes, because the cluster needs a second node for that\n";
  std::vector<std::string> tried = {"gossip", "tunnels"};
  std::vector<std::string> not_tried;
  if (report.path_mtu != 0)
    tried.push_back("packets of " + std::to_string(report.path_mtu) + " bytes");
  const auto add = [&](int nodes, const std::string& what, const std::string& preposition) {
    if (nodes == 0) return not_tried.push_back(what);
    if (nodes == report.measured) return tried.push_back(what);
    tried.push_back(what + preposition + std::to_string(nodes) + " of " +
                    std::to_string(report.measured) + " nodes");
  };
  add(report.forwarding, "forwarding", " on ");
  add(report.ports, "published TCP ports", " from ");
  not_tried.emplace_back(report.ports == 0
                             ? "other published ports"
                             : "TCP ports beyond the lowest 16 or without a listener, "
                               "ports of UDP, SCTP or mode host");
  not_tried.emplace_back("encryption");
  if (report.ipv6_needs_fragments)
    not_tried.emplace_back("the fragmented packets that IPv6 needs at this MTU");
  if (report.engines > 0) not_tried.emplace_back("paths from Docker Engines");
  not_tried.emplace_back("changes of the last minute");
  return "Tried: " + base::Join(tried, ", ") + "\nNot tried: " + base::Join(not_tried, ", ") + "\n";
}

}  // namespace swarm::network_report
