#include "tunnel_packet.h"

#include <linux/if_ether.h>

namespace swarm::network_overlay {
namespace {

constexpr std::uint32_t kPortAt = 2;
constexpr std::uint32_t kTunnelIdAt = 12;
constexpr std::uint32_t kSourceMacAt = 22;
constexpr std::uint32_t kShortestDatagram = kInnerAt + 24;

std::uint32_t BigEndian(std::string_view bytes) {
  std::uint32_t number = 0;
  for (const char byte : bytes) number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}

}  // namespace

std::optional<TunnelPacket> ParseTunnelPacket(std::string_view datagram) {
  if (datagram.size() < kShortestDatagram) return std::nullopt;
  const std::uint32_t type = BigEndian(datagram.substr(kEtherTypeAt, 2));
  if (type != ETH_P_IP && type != ETH_P_IPV6) return std::nullopt;
  const std::string_view source =
      type == ETH_P_IP ? datagram.substr(kInnerAt + 12, 4) : datagram.substr(kInnerAt + 8, 16);
  // A task's MAC is 02:42 followed by its address. Packets from outside have a node's MAC.
  const std::string_view number = datagram.substr(kSourceMacAt + 2, 4);
  if (BigEndian(datagram.substr(kSourceMacAt, 2)) != 0x0242 || !source.ends_with(number))
    return std::nullopt;
  return TunnelPacket{.port = BigEndian(datagram.substr(kPortAt, 2)),
                      .tunnel_id = BigEndian(datagram.substr(kTunnelIdAt, 3)),
                      .mac_number = BigEndian(number),
                      .task = source};
}

}  // namespace swarm::network_overlay
