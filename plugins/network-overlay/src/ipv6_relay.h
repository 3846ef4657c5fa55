// Lets clients with IPv6 reach published TCP ports of tasks that have IPv4 only: each connection is
// continued over IPv4 to the same port of this host. Tasks see the host as the client.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::network_overlay {

// Threading: [any].
class Ipv6Relay {
 public:
  // At this limit, further connections of the client with the most connections are refused. If any
  // other client connects, the oldest connection of the client with the most is closed.
  static constexpr std::size_t kMostConnections = 1000;

  explicit Ipv6Relay(Runtime& runtime, Logger log = {});
  // Ends all connections.
  ~Ipv6Relay();
  Ipv6Relay(const Ipv6Relay&) = delete;
  Ipv6Relay& operator=(const Ipv6Relay&) = delete;

  // Takes over a socket that listens on the port.
  void Add(std::uint16_t port, int listener);
  // The port is free when this returns. Connections continue.
  void Remove(std::uint16_t port);

 private:
  class Core;
  std::shared_ptr<Core> core_;
  std::unique_ptr<Loop> loop_;
};

}  // namespace swarm::network_overlay
