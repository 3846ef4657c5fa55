// A node's conditions::NodeFact::kFailingPorts lists the ports of the routing mesh that fail there:
// "10.0.0.3/8080,30001 self/81 taken-tcp/80". The part before the slash is the address of the node
// whose tasks do not answer, or one of these constants.
#pragma once

#include <string_view>

namespace swarm::network_report {

inline constexpr std::string_view kOwnTasks = "self";
inline constexpr std::string_view kTakenTcp = "taken-tcp";  // the node cannot open the port
inline constexpr std::string_view kTakenUdp = "taken-udp";

}  // namespace swarm::network_report
