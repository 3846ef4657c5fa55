// Lets plugins ask whether this node's networks reach other nodes and their tasks.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>

#include "swarm/export.h"

namespace swarm::attachment {

struct PathReport {
  // False if this node has no tunnels. `answering` is then meaningless.
  bool has_tunnels = false;
  // The ingress addresses of the other nodes that answer through the tunnels. A node answers while
  // its tasks are connected, even if its swarmd is stopped.
  std::set<std::string> answering;
  // True if some other node does not answer through its tunnel or by gossip.
  bool lacks_contact = false;
  // This node reaches none of the other nodes.
  bool cut_off = false;
  // The ports of the routing mesh that lead to a task on another node which cannot be reached.
  std::set<std::uint16_t> broken_ports;
  // False if requests for domains would fail here because of this node's network.
  bool can_serve = true;
};

// Optional: a network plugin (TaskNetworks) that also derives from this class tests its connections
// to other nodes.
// Threading: [any].
class SWARM_EXPORT Paths {
 public:
  virtual ~Paths() = default;
  // Returns the latest report, which is never null.
  virtual std::shared_ptr<const PathReport> LastReport() noexcept = 0;
};

}  // namespace swarm::attachment
