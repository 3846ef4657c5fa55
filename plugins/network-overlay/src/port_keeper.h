// Reserves this host's published ports, so that no other program takes them. Connections never
// reach these sockets, because the nftables rules translate them first. Traffic that gets past the
// rules is refused instead of hanging: connections to other addresses if the port is published at
// one address only, and UDP over IPv6 to tasks without IPv6.
//
// The sockets take at most half of the process's limit on open files. Further ports are only tested
// for being free. The nftables rules still serve such ports, but Ipv6Relay does not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/fd.h"
#include "endpoint.h"
#include "ipv6_relay.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::network_overlay {

// Threading: one caller at a time, in the host's network namespace.
class PortKeeper {
 public:
  // `uplink` names the host's interface that leads to the tasks; see Switch::name.
  PortKeeper(Runtime& runtime, std::string uplink, Logger log = {});
  PortKeeper(const PortKeeper&) = delete;
  PortKeeper& operator=(const PortKeeper&) = delete;

  // Takes a port, or any free port if `port` is 0, and returns it. `address` is as in
  // PublishedService. Taking a port again changes nothing. Fails with AlreadyExists if another
  // program has the port, and with ResourceExhausted if `port` is 0 and no further port can be
  // kept.
  Result<std::uint16_t> Take(Protocol protocol, std::uint16_t port,
                             const std::string& address = {});
  // Unknown ports are ignored. Connections continue.
  void Release(Protocol protocol, std::uint16_t port);

 private:
  struct Kept {
    std::string address;
    bool reserved = false;  // if false, the port has no sockets
    std::vector<base::Fd> sockets;
  };

  Result<std::uint16_t> Bind(Protocol protocol, std::uint16_t port, const std::string& address,
                             Kept& kept);

  const std::string uplink_;
  const Logger log_;
  const std::size_t most_reserved_;
  std::size_t reserved_ = 0;
  bool limit_logged_ = false;
  Ipv6Relay relay_;
  std::map<std::pair<Protocol, std::uint16_t>, Kept> kept_;
};

}  // namespace swarm::network_overlay
