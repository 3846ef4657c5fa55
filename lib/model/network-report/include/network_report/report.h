// Summarises what the nodes have measured of the paths between them, for `network check` and
// `status`. The texts come from the nodes, so make them printable before you show them.
// Threading: [any]; pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/runtime.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::network_report {

using Node = docker::swarmkit::v1::Node;

// The value of Fault::what for a node that has no gossip contact with the other nodes.
inline constexpr const char* kNoGossip = "gossip/7946";

struct Fault {
  const Node* node = nullptr;
  // The other node's name, or its address if no node has that address. May be empty.
  std::string peer;
  std::string from;          // the address of `node`
  std::string to;            // the address of `peer`
  std::string what;          // what fails, such as "udp/4789" or "mtu/1450"
  int path_mtu = 0;          // as the node has measured it, or 0 if unknown
  std::string problem = {};  // a description of the problem that the node itself has written
};

// A port of the routing mesh that fails for clients who connect to `node`.
struct FailingPort {
  enum class Cause : unsigned char { kOtherNode, kOwnTask, kTakenTcp, kTakenUdp };

  const Node* node = nullptr;
  std::uint16_t port = 0;
  Cause cause = Cause::kOtherNode;
  const Node* peer = nullptr;  // for kOtherNode, the node that runs the task
};

struct Report {
  std::vector<Fault> faults;
  std::vector<FailingPort> failing_ports;
  std::vector<std::string> notes;     // explain why a node reports nothing
  std::vector<std::string> untested;  // the names of ready nodes whose paths are unknown
  int measured = 0;                   // the number of nodes that have measured
  bool certain = true;                // false if a node may be cut off or has not measured yet
  bool alone = false;                 // no two nodes share networks
  bool has_ingress = false;
  int engines = 0;
  // How many of the measuring nodes have tested forwarding, and how many have tested ports.
  int forwarding = 0;
  int ports = 0;
  int path_mtu = 0;  // the smallest path MTU of all nodes, or 0 if unknown
  bool ipv6_needs_fragments = false;
};

// Returns the address that identifies the node in the network labels.
std::string NodeAddress(const Node& node);

// The report holds pointers to the nodes.
Report ReadReport(const std::vector<const Node*>& nodes, bool has_ingress, WallTime now);

// Describes the fault and how to fix it.
std::string Sentence(const Fault& fault);
// Returns the lines that say which checks a result of "No faults" covers.
std::string Coverage(const Report& report);

}  // namespace swarm::network_report
