// The engine labels in which a node's networks report what they have measured.
#pragma once

#include <string_view>

namespace swarm::network_report {

// "10.0.0.3 udp/4789; 10.0.0.4 mtu/1450; 120 more". Nodes that measure have it, even if it is
// empty.
inline constexpr const char* kFaultsLabel = "swarm.network.faults";
// The addresses of nodes that hear each other's gossip: "10.0.0.1 10.0.0.2". One of them has it.
inline constexpr const char* kMembersLabel = "swarm.network.members";
// The address of the node's tunnels, if an operator has named it.
inline constexpr const char* kDataPathLabel = "swarm.network.data-path";
// The node knows of other nodes, and has heard the gossip of none of them for a while.
inline constexpr const char* kAloneLabel = "swarm.network.alone";
// What a node has tried: "tunnels mtu/1500 forwarding ports". It is empty during the first round,
// and older nodes lack it.
inline constexpr const char* kTriedLabel = "swarm.network.tried";
// The ports of the routing mesh that fail at this node: "10.0.0.3/8080,30001 self/81 taken-tcp/80".
// Before the slash stands the node whose tasks do not answer, or one of the following three words.
inline constexpr const char* kFailingPortsLabel = "swarm.network.failing-ports";
inline constexpr std::string_view kOwnTasks = "self";
inline constexpr std::string_view kTakenTcp = "taken-tcp";  // the node cannot open the port
inline constexpr std::string_view kTakenUdp = "taken-udp";
// Labels that begin like this hold whole sentences, with the cure.
inline constexpr std::string_view kProblemLabels = "swarm.network.problem.";
inline constexpr const char* kRefusedPortsLabel = "swarm.network.problem.ports";
inline constexpr const char* kHungHelperLabel = "swarm.network.problem.helper";

// Whether the leader should hear of the label at once.
inline bool ReportsFault(std::string_view label, std::string_view value) {
  return !value.empty() && (label == kFaultsLabel || label == kAloneLabel ||
                            label == kFailingPortsLabel || label.starts_with(kProblemLabels));
}

}  // namespace swarm::network_report
