// The packet with which the leader tells its address to a worker that has lost its managers.
//
// The packet is not encrypted, because a worker has no keys after a reboot. So it is only a hint:
// the worker trusts the address only once the manager at that address has shown its certificate.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/host_port.h"

namespace swarm::gossip {

struct ManagerNotice {
  std::string node_id;  // of the worker
  std::string address;  // "host:port"

  // No packet of the gossip protocol begins with a letter.
  static constexpr std::string_view kPrefix = "swarmd-manager ";

  std::string Encode() const { return std::string(kPrefix) + node_id + " " + address; }

  static std::optional<ManagerNotice> Decode(std::string_view packet) {
    constexpr std::size_t kLongest = 400;
    if (!packet.starts_with(kPrefix) || packet.size() > kLongest) return std::nullopt;
    packet.remove_prefix(kPrefix.size());
    const std::size_t space = packet.find(' ');
    if (space == std::string_view::npos || !base::HostPort::Parse(packet.substr(space + 1)))
      return std::nullopt;
    return ManagerNotice{std::string(packet.substr(0, space)),
                         std::string(packet.substr(space + 1))};
  }
};

}  // namespace swarm::gossip
