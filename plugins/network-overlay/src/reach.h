// Measures whether this node reaches the other nodes on the ports of overlay networks, and names
// the nodes that it does not reach. It also finds how large the packets between the nodes may be.
//
// It sends echo requests through the tunnels to the other nodes' ingress addresses. Docker Engines
// answer them too. Results for the gossip ports come from the caller, through RecordPortResult. A
// few lost packets are no fault.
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
  // Sends a request of `size` bytes in all, which must not be fragmented.
  virtual void Ask(const std::string& address, std::uint16_t number, std::size_t size) = 0;
  // Returns the numbers of the requests that were answered since the last call.
  virtual std::vector<std::uint16_t> Answered() = 0;
};

// The routes of the host to other nodes' addresses.
class HostRoutes {
 public:
  virtual ~HostRoutes() = default;
  // Returns the MTU of the interface or route, or a smaller MTU that a router has reported. Returns
  // 0 if it is unknown.
  virtual int Mtu(const std::string& node) = 0;
  // Sends a packet of that MTU which routers may not fragment, so that they report their own MTU.
  virtual void Probe(const std::string& node) = 0;
};

struct ReachPeer {
  std::string node;             // the node's address, by which faults name it
  std::string ingress_address;  // without prefix length; if empty, no echoes are sent
  bool swarmd = true;           // false for a Docker Engine, which ignores the path MTU
  // Gossip considers the node dead. Lost echoes are then not a tunnel fault, or the death of one
  // machine would change the labels of all other nodes.
  bool lost = false;
  bool doubtful = false;  // gossip suspects the node, which explains gossip port failures
};

struct ReachOptions {
  std::uint16_t tunnel_port = 4789;
  int mtu = 1450;     // the MTU of the ingress network
  int overhead = 50;  // the bytes that the ingress network's tunnels add to a packet
};

// Threading: [loop].
class Reach {
 public:
  // `changed` runs whenever the result of Text changes.
  Reach(Loop& loop, const Clock& clock, ReachOptions options, Function<void()> changed);
  ~Reach();
  Reach(const Reach&) = delete;
  Reach& operator=(const Reach&) = delete;

  // Sets or replaces the means of probing. `echoes` is null if the switch is closed.
  void Use(std::unique_ptr<Echoes> echoes, std::unique_ptr<HostRoutes> routes = nullptr);
  // Sets the other nodes, to whose tasks this node has routes.
  void SetPeers(const std::vector<ReachPeer>& peers);
  // Records a result that another component has observed. `port` has the form "tcp/7946".
  void RecordPortResult(const std::string& node, const std::string& port, bool works);
  // Sets further entries for Text, replacing the earlier entries.
  void SetOtherFaults(std::vector<std::string> entries);

  // Sizes of packets between the nodes, including the tunnel's headers. 0 means unknown.
  struct Sizes {
    int limit = 0;          // the size that tasks must not exceed
    int answered = 0;       // the largest echo that all reachable nodes have answered
    bool complete = false;  // there are other nodes, and each has a size or a fault
  };
  Sizes Measured() const;
  // Whether the node has not answered for some rounds, so that other probes would tell nothing new.
  bool IsSilent(const std::string& node) const;
  // Whether the node has answered the last round.
  bool HasAnswered(const std::string& node) const;

  // Returns the sorted faults: "10.0.0.3 udp/4789; 10.0.0.4 mtu/1450". If there are very many, the
  // last entry is a count: "120 more". A size is a fault only if the nodes cannot adapt to it.
  const std::string& Text() const { return text_; }

 private:
  struct Peer;

  void Tick();
  void ReadAnswers();
  void EvaluateRound(Peer& peer);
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
