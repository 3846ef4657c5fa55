#include "host_routes.h"

#include <ifaddrs.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>
#include <string>

#include "base/fd.h"
#include "raw_packets.h"

namespace swarm::network_overlay {
namespace {

constexpr int kLargestJumboFrame = 9216;
// The port to which Mtu connects its socket, without sending anything. With the tunnel port, the
// kernel would subtract IPsec's overhead from the MTU.
constexpr std::uint16_t kDiscardPort = 9;

class KernelHostRoutes final : public HostRoutes {
 public:
  explicit KernelHostRoutes(std::uint16_t tunnel_port) : tunnel_port_(tunnel_port) {}

  int Mtu(const std::string& node) override {
    const auto address = base::IpAddress::Parse(node);
    return address ? MtuOf(Connect(*address, kDiscardPort), address->ipv6()) : 0;
  }

  void Probe(const std::string& node) override {
    const auto address = base::IpAddress::Parse(node);
    if (!address) return;
    const bool ipv6 = address->ipv6();
    // The socket stays open: the kernel heeds a router's ICMP reply only if it finds the socket.
    last_probe_ = Connect(*address, tunnel_port_);
    // IPV6_PMTUDISC_DO has the same value.
    const int whole = IP_PMTUDISC_DO;
    setsockopt(last_probe_.get(), ipv6 ? IPPROTO_IPV6 : IPPROTO_IP,
               ipv6 ? IPV6_MTU_DISCOVER : IP_MTU_DISCOVER, &whole, sizeof whole);
    const int size = std::min(MtuOf(last_probe_, ipv6), kLargestJumboFrame) - (ipv6 ? 48 : 28);
    if (size <= 0) return;
    // The probe is a VXLAN packet with the ID 0, which no network has, so the other node drops it.
    std::string packet(size, '\0');
    packet[0] = 0x08;
    static_cast<void>(send(last_probe_.get(), packet.data(), packet.size(), MSG_DONTWAIT));
  }

 private:
  static base::Fd Connect(const base::IpAddress& node, std::uint16_t port) {
    base::Fd out(socket(node.family(), SOCK_DGRAM | SOCK_CLOEXEC, 0));
    const SocketAddress to(node, port);
    if (out && connect(out.get(), to.get(), to.size()) != 0) out.Reset();
    return out;
  }

  static int MtuOf(const base::Fd& connected, bool ipv6) {
    int mtu = 0;
    socklen_t length = sizeof mtu;
    const int failed = getsockopt(connected.get(), ipv6 ? IPPROTO_IPV6 : IPPROTO_IP,
                                  ipv6 ? IPV6_MTU : IP_MTU, &mtu, &length);
    return failed == 0 ? mtu : 0;
  }

  const std::uint16_t tunnel_port_;
  base::Fd last_probe_;
};

}  // namespace

std::unique_ptr<HostRoutes> MakeHostRoutes(std::uint16_t tunnel_port) {
  return std::make_unique<KernelHostRoutes>(tunnel_port);
}

// Connecting a datagram socket sends nothing.
std::string SourceTowards(const std::string& address) {
  const auto ip = base::IpAddress::Parse(address);
  if (!ip) return "";
  const base::Fd probe(socket(ip->family(), SOCK_DGRAM | SOCK_CLOEXEC, 0));
  SocketAddress end(*ip, 1);
  if (connect(probe.get(), end.get(), end.size()) != 0 || !end.ReadFrom(probe.get())) return "";
  return end.address().ToString();
}

std::string InterfaceWith(const std::string& address) {
  const auto ip = base::IpAddress::Parse(address);
  ifaddrs* first = nullptr;
  if (!ip || getifaddrs(&first) != 0) return "";
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> owner(first, freeifaddrs);
  const SocketAddress wanted(*ip, 0);
  for (const ifaddrs* one = first; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || one->ifa_addr->sa_family != ip->family()) continue;
    if (std::memcmp(one->ifa_addr, wanted.get(), wanted.size()) == 0) return one->ifa_name;
  }
  return "";
}

}  // namespace swarm::network_overlay
