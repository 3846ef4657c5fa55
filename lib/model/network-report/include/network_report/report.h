// What the nodes have measured of the paths between them, for `network check` and for `status`.
// The texts come from the nodes, so make them printable before you show them.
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

inline constexpr const char* kNoGossip = "gossip/7946";

struct Fault {
  const Node* node = nullptr;
  std::string peer;  // a name, or an address that belongs to no node
  std::string from;  // addresses
  std::string to;
  std::string what;          // "udp/4789"
  int path_mtu = 0;          // that the node has measured; 0: unknown
  std::string problem = {};  // in the node's own words
};

// A port of the routing mesh at which visitors of `node` are not served.
struct FailingPort {
  enum class Cause : unsigned char { kOtherNode, kOwnTask, kTakenTcp, kTakenUdp };

  const Node* node = nullptr;
  std::uint16_t port = 0;
  Cause cause = Cause::kOtherNode;
  const Node* peer = nullptr;  // with kOtherNode: it has the task
};

struct Report {
  std::vector<Fault> faults;
  std::vector<FailingPort> failing_ports;
  std::vector<std::string> notes;     // why a node says nothing
  std::vector<std::string> untested;  // the names of ready nodes whose own paths are not known
  int measured = 0;                   // nodes
  bool certain = true;                // false: a node may have no contact, or has not measured yet
  bool alone = false;                 // no two nodes share networks
  bool has_ingress = false;
  int engines = 0;
  // Of the nodes that measure, so many have tried these.
  int forwarding = 0;
  int ports = 0;
  int path_mtu = 0;  // the smallest; 0: unknown
  bool ipv6_needs_fragments = false;
};

// The address by which faults name the node.
std::string NodeAddress(const Node& node);

// The result points to the nodes.
Report ReadReport(const std::vector<const Node*>& nodes, bool has_ingress, WallTime now);

// The fault with its cure.
std::string Sentence(const Fault& fault);
// The lines that say how far "No faults" goes.
std::string Coverage(const Report& report);

}  // namespace swarm::network_report
