// Probes the paths that connections take through the machines' firewalls. A probe is a single TCP
// SYN. The switch is the network namespace that carries the tasks' traffic (see switch.h).
//
//   forwarding       from the switch through this host to the gossip port of another node
//   published ports  from this host to another node's address, as a client does
//
// Each probe has a control probe, which takes another path to the same listener: from the host
// itself, or through this node's own switch. A failure counts only if the control succeeds, so a
// task that does not listen is not blamed on a node.
//
// The nodes form a ring in the order of their addresses. Each node probes the ports of the nodes
// that follow it, up to the next swarmd. So only one node probes each node, in a cluster of any
// size.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "reach.h"
#include "swarm/function.h"
#include "swarm/runtime.h"
#include "verdict.h"

namespace swarm::network_overlay {

class SynProbe {
 public:
  virtual ~SynProbe() = default;
  // Whether a listener has answered by now.
  virtual bool Accepted() = 0;
  // Whether a reset has come instead.
  virtual bool Refused() { return false; }
};

struct PortCheckOptions {
  std::string own_address;
  std::string switch_end;  // where this node's switch answers for published ports
  std::uint16_t gossip_port = 7946;
};

class PortChecks {
 public:
  // Returns null if the probe cannot be sent.
  using Send = Function<std::unique_ptr<SynProbe>(bool from_switch, const std::string& address,
                                                  std::uint16_t port)>;

  PortChecks(const Clock& clock, PortCheckOptions options, Send send)
      : clock_(clock), options_(std::move(options)), send_(std::move(send)) {}

  // Sets the other nodes and the TCP ports of the routing mesh. The 16 lowest ports are probed.
  void Set(const std::vector<ReachPeer>& peers, const std::set<std::uint16_t>& ports);
  // Reads answers, and sends at most one probe with its control.
  void Tick();

  // Returns a text such as "10.0.0.3 ports/80,443" for each node with failing ports.
  std::vector<std::string> DeadPorts() const;
  bool ForwardingFails() const;
  // Whether every check has finished at least once.
  bool Complete() const;
  // Whether a check of that kind has ever succeeded or found a fault.
  bool tried_forwarding() const { return tried_forwarding_; }
  bool tried_ports() const { return tried_ports_; }

 private:
  // A node and a published port. The empty key stands for the check of forwarding.
  using Key = std::pair<std::string, std::uint16_t>;
  struct Check {
    SteadyTime due;
    std::optional<SteadyTime> sent;
    std::unique_ptr<SynProbe> probe;
    std::unique_ptr<SynProbe> control;
    Verdict verdict;
    bool ended = false;  // the check has finished at least once
  };

  void Begin(const Key& key, Check& check);
  void EvaluateProbe(const Key& key, Check& check);

  const Clock& clock_;
  const PortCheckOptions options_;
  Send send_;
  std::map<Key, Check> checks_;
  // The nodes with IPv4 addresses. The forwarding check probes them in turn.
  std::vector<std::string> ipv4_nodes_;
  std::size_t next_node_ = 0;
  bool tried_forwarding_ = false;
  bool tried_ports_ = false;
};

}  // namespace swarm::network_overlay
