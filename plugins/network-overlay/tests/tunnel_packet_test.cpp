#include "../helper/tunnel_packet.h"

#include <absl/strings/escaping.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace swarm::network_overlay {
namespace {

// From 02:42:0a:00:01:05 to port 4789, in the tunnel 4097.
std::string DatagramWith(const std::string& inner) {
  return absl::HexStringToBytes("c00012b500400000080000000010010002420a00010602420a000105" + inner);
}
constexpr const char* kInnerIpv4 = "08004500002800004000400600000a0001050a00010600500050";
constexpr const char* kInnerIpv6 = "86dd6000000000140640fd00000000000000000000000a000105";

TEST(TunnelPacket, NamesTheTask) {
  const std::string datagram = DatagramWith(kInnerIpv4);
  const TunnelPacket packet = ParseTunnelPacket(datagram).value_or(TunnelPacket());
  EXPECT_EQ(packet.port, 4789U);
  EXPECT_EQ(packet.tunnel_id, 4097U);
  EXPECT_EQ(packet.mac_number, 0x0a000105U);
  EXPECT_EQ(packet.task, absl::HexStringToBytes("0a000105"));
  EXPECT_EQ(ParseTunnelPacket(DatagramWith(kInnerIpv6)).value_or(TunnelPacket()).task,
            absl::HexStringToBytes("fd00000000000000000000000a000105"));
}

TEST(TunnelPacket, TruncatedOrCorruptedDatagramsYieldNoWrongMac) {
  for (const std::string& whole : {DatagramWith(kInnerIpv4), DatagramWith(kInnerIpv6)}) {
    for (std::size_t at = 0; at < whole.size(); ++at) {
      EXPECT_FALSE(ParseTunnelPacket(whole.substr(0, at)));
      std::vector<char> changed(whole.begin(), whole.end());
      for (int byte = 0; byte < 256; ++byte) {
        changed[at] = static_cast<char>(byte);
        const auto packet = ParseTunnelPacket({changed.data(), changed.size()});
        EXPECT_TRUE(!packet || packet->mac_number == 0x0a000105U) << at << ": " << byte;
      }
    }
  }
}

}  // namespace
}  // namespace swarm::network_overlay
