// Keeps probing the paths between this node and the other nodes. It passes the path MTU to the
// switch (the network namespace that carries the tasks' traffic, see switch.h), and sets the node
// labels that `swarmctl network check` reads.
//
// A node registers anew whenever a label changes. So the labels hold only lasting facts: no counts
// of nodes, no lists of good ports, and no probes that are still under way.
// Threading: [loop], which may block.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "balancing.h"
#include "conditions/node_report.h"
#include "port_checks.h"
#include "reach.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "switch.h"

namespace swarm::network_overlay {

class PathMonitor {
 public:
  struct Parts {
    Loop& loop;
    const Clock& clock;
    Logger log;
    Switch& node_switch;  // must be open
    Function<void(conditions::NodeFact fact, std::optional<std::string>)> describe;
    std::string address;  // of this node
    std::uint16_t tunnel_port = 0;
    std::uint16_t gossip_port = 0;
    int ingress_mtu = 0;
    int overhead = 0;         // the bytes that the ingress network's tunnels add to a packet
    bool probe_ports = true;  // if false, PortChecks is not used
  };
  PathMonitor(Parts parts, std::unique_ptr<Echoes> echoes);
  PathMonitor(const PathMonitor&) = delete;
  PathMonitor& operator=(const PathMonitor&) = delete;

  // See Reach.
  void SetPeers(std::vector<ReachPeer> peers);
  void RecordPortResult(const std::string& node, const std::string& port, bool works) {
    reach_.RecordPortResult(node, port, works);
  }
  void SetServices(const std::vector<PublishedService>& services);
  const std::vector<ReachPeer>& peers() const { return peers_; }
  const Reach& reach() const { return reach_; }

 private:
  std::unique_ptr<SynProbe> Send(bool from_switch, const std::string& address, std::uint16_t port);
  void Tick();
  void FollowPathMtu();
  void DescribeForwarding();
  void DescribeTried();

  Parts parts_;
  Reach reach_;
  PortChecks ports_;
  std::vector<ReachPeer> peers_;
  std::set<std::uint16_t> published_;
  int path_mtu_;  // the value that the switch has now
  bool forwarding_fails_ = false;
  std::string tried_label_;
  std::unique_ptr<Timer> tick_;
};

}  // namespace swarm::network_overlay
