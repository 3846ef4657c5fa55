// Measures whether this node reaches the others on the ports of overlay networks, and names those
// that it does not reach. It also finds how large the packets between the nodes may be.
//
// Through the tunnels it asks the other nodes' addresses on the ingress network for an echo. Docker
// Engines answer, too. Whoever else knows of a port tells it. A few lost packets are no fault.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "swarm/function.h"
#include "swarm/runtime.h"

namespace swarm::network_overlay {

class Echoes {
 public:
  virtual ~Echoes() = default;
  // Sends a request of `size` bytes in all, which nobody on the way may divide.
  virtual void Ask(const std::string& address, std::uint16_t number, std::size_t size) = 0;
  // The numbers of requests that were answered since the last call.
  virtual std::vector<std::uint16_t> Answered() = 0;
};

// The routes of the host to other nodes' addresses.
class HostRoutes {
 public:
  virtual ~HostRoutes() = default;
  // That of the interface or the route, or a smaller one that a router has told. 0: unknown.
  virtual int Mtu(const std::string& node) = 0;
  // Sends a packet of that size which routers may not fragment, so that they tell their MTU.
  virtual void Probe(const std::string& node) = 0;
};

struct ReachPeer {
  std::string node;             // its address, by which faults name it
  std::string ingress_address;  // without prefix length; empty: it is not asked for echoes
  bool swarmd = true;           // false: a Docker Engine, which does not follow the path MTU
  // Gossip holds it for dead. Its silence is then no fault of a tunnel, or the death of one machine
  // would change the labels of all others.
  bool lost = false;
  bool doubtful = false;  // gossip suspects it, which also explains failures at the port of gossip
};

struct ReachOptions {
  std::uint16_t tunnel_port = 4789;
  int mtu = 1450;     // of the ingress network
  int overhead = 50;  // of its tunnels
};

// Threading: [loop].
class Reach {
 public:
  // `changed` runs when Text has become another one.
  Reach(Loop& loop, const Clock& clock, ReachOptions options, Function<void()> changed);
  ~Reach();
  Reach(const Reach&) = delete;
  Reach& operator=(const Reach&) = delete;

  // What to ask through. Null: the switch is closed. Replaces an earlier one.
  void Use(std::unique_ptr<Echoes> echoes, std::unique_ptr<HostRoutes> routes = nullptr);
  // The other nodes whose tasks have routes here.
  void SetPeers(const std::vector<ReachPeer>& peers);
  // What was seen elsewhere. `port`: "tcp/7946".
  void Tell(const std::string& node, const std::string& port, bool works);
  // More entries for Text. Replaces earlier ones.
  void SetOtherFaults(std::vector<std::string> entries);

  // Of packets between the nodes, with the tunnel's headers. 0: nothing is known.
  struct Sizes {
    int limit = 0;          // that tasks have to keep to
    int answered = 0;       // by all nodes that answer at all
    bool complete = false;  // there are other nodes, and each has a size or a fault
  };
  Sizes Measured() const;
  // Whether the node has not answered for some rounds, so that other probes would tell nothing new.
  bool IsSilent(const std::string& node) const;
  // Whether the node has answered the last round.
  bool HasAnswered(const std::string& node) const;

  // "10.0.0.3 udp/4789; 10.0.0.4 mtu/1450", in order. If there are very many, the last entry only
  // counts: "120 more". The size is a fault only where the nodes cannot keep to a smaller one.
  const std::string& Text() const { return text_; }

 private:
  struct Peer;

  void Tick();
  void ReadAnswers();
  void Judge(Peer& peer);
  void ReadRoute(Peer& peer);
  void AskNext();
  void Update();

  Loop& loop_;
  const Clock& clock_;
  const ReachOptions options_;
  Function<void()> changed_;
  std::unique_ptr<Echoes> echoes_;
  std::unique_ptr<HostRoutes> routes_;
  std::vector<std::string> other_faults_;
  std::map<std::string, std::unique_ptr<Peer>> peers_;  // by `node`
  std::uint16_t last_number_ = 0;
  std::string text_;
  std::unique_ptr<Timer> tick_;
};

}  // namespace swarm::network_overlay
