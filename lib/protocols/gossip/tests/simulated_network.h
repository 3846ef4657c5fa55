// A network in virtual time for members of gossip clusters: packets are late, and some are lost.
//
//   SimulatedNetwork network(simulation);
//   parts.transport = network.NewTransport(loop, {"10.0.0.1"});
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "gossip/transport.h"
#include "swarm/simulation.h"

namespace swarm::gossip {

// Threading: the simulation's thread.
class SimulatedNetwork {
 public:
  struct Traffic {
    std::uint64_t packets = 0;
    std::uint64_t packet_bytes = 0;
    std::uint64_t streams = 0;
    std::uint64_t stream_bytes = 0;  // both ways
  };

  explicit SimulatedNetwork(Simulation& simulation) : simulation_(simulation) {}

  // `loop` is that of the participant. An address can have one member at a time.
  std::unique_ptr<Transport> NewTransport(Loop& loop, Endpoint at);

  // The part of packets that gets lost. Streams repeat what is lost, and so are only slower.
  void SetLoss(double part) { loss_ = part; }
  // From now on these do not reach each other. Null: all do.
  void Cut(std::function<bool(const std::string& from, const std::string& to)> apart) {
    apart_ = std::move(apart);
  }
  // What the member at the address has sent.
  const Traffic& SentBy(const std::string& address) { return traffic_[address]; }
  Traffic Total() const;

 private:
  class SimulatedTransport;

  bool Reaches(const Endpoint& from, const Endpoint& to) const {
    return !apart_ || !apart_(from.address, to.address);
  }
  // Null: nobody is there, or is not reached.
  SimulatedTransport* Find(const Endpoint& from, const Endpoint& to) const;
  Duration Latency();

  Simulation& simulation_;
  double loss_ = 0;
  std::function<bool(const std::string&, const std::string&)> apart_;
  std::map<Endpoint, SimulatedTransport*> open_;
  std::map<std::string, Traffic> traffic_;
};

}  // namespace swarm::gossip
