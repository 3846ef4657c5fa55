// How large packets are inside and outside of a tunnel.
#pragma once

namespace swarm::network_overlay {

inline constexpr int kEthernetMtu = 1500;
// Inside. Every host of IPv4 has to take such packets.
inline constexpr int kSmallestMtu = 576;

// With the cluster's encryption, ESP travels in UDP.
inline constexpr int kUdpAroundEsp = 8;

// What a tunnel adds to a packet. `over_ipv6`: the nodes have such addresses.
constexpr int TunnelOverhead(bool encrypted, bool over_ipv6) {
  return (over_ipv6 ? 70 : 50) + (encrypted ? 26 : 0);
}

// The largest packet that fits a tunnel whose own packets have `outer` bytes. ESP pads to four.
constexpr int MtuInTunnel(int outer, bool encrypted, bool over_ipv6) {
  const int inner = outer - TunnelOverhead(encrypted, over_ipv6);
  return encrypted ? inner / 4 * 4 : inner;
}

}  // namespace swarm::network_overlay
