// The engine labels in which a node's network plugin reports what it has measured.
#pragma once

#include <string_view>

namespace swarm::network_report {

// The faulty paths to other nodes: "10.0.0.3 udp/4789; 10.0.0.4 mtu/1450; 120 more". Every node
// that probes its paths has this label, even if the value is empty.
inline constexpr const char* kFaultsLabel = "swarm.network.faults";
// The addresses of a group of nodes that exchange gossip: "10.0.0.1 10.0.0.2". Only one node of the
// group has this label.
inline constexpr const char* kMembersLabel = "swarm.network.members";
// The address that the node's tunnels use, if an operator has configured one.
inline constexpr const char* kDataPathLabel = "swarm.network.data-path";
// Set if the node knows of other nodes, but has received no gossip from any of them for a while.
inline constexpr const char* kAloneLabel = "swarm.network.alone";
// The checks that a node has run: "tunnels mtu/1500 forwarding ports". The value is empty during
// the first round.
inline constexpr const char* kTriedLabel = "swarm.network.tried";
// The ports of the routing mesh that fail at this node: "10.0.0.3/8080,30001 self/81 taken-tcp/80".
// The part before the slash is the address of the node whose tasks do not answer, or one of the
// next three constants.
inline constexpr const char* kFailingPortsLabel = "swarm.network.failing-ports";
inline constexpr std::string_view kOwnTasks = "self";
inline constexpr std::string_view kTakenTcp = "taken-tcp";  // the node cannot open the port
inline constexpr std::string_view kTakenUdp = "taken-udp";
// Labels with this prefix hold whole sentences that describe a problem and how to fix it.
inline constexpr std::string_view kProblemLabels = "swarm.network.problem.";
inline constexpr const char* kRefusedPortsLabel = "swarm.network.problem.ports";
inline constexpr const char* kHungHelperLabel = "swarm.network.problem.helper";

// Whether the label reports a fault, and so should be sent to the leader at once.
inline bool ReportsFault(std::string_view label, std::string_view value) {
  return !value.empty() && (label == kFaultsLabel || label == kAloneLabel ||
                            label == kFailingPortsLabel || label.starts_with(kProblemLabels));
}

}  // namespace swarm::network_report
