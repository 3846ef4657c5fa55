#include "peer_learner.h"

#include <linux/filter.h>
#include <linux/if_ether.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <vector>

#include "tunnel_packet.h"

namespace swarm::network_overlay {
namespace {

constexpr std::uint32_t kSnapLength = 128;
constexpr int kPacketsPerCall = 256;
constexpr std::size_t kMaxLearnt = 65536;

// Opens a socket that receives the beginnings of VXLAN datagrams. As a raw socket, it gets them
// after the firewall and IPsec. Of a task's TCP connection over IPv4, the socket's filter passes
// only the SYN packets.
base::Fd OpenRawSocket(bool ipv6) {
  const sock_filter skip_nothing = BPF_STMT(BPF_LDX | BPF_IMM, 0);
  const sock_filter skip_ip_header = BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0);
  auto code = std::to_array<sock_filter>({
      ipv6 ? skip_nothing : skip_ip_header,
      BPF_STMT(BPF_LD | BPF_W | BPF_IND, kFlagsAt),
      BPF_JUMP(BPF_JMP | BPF_JEQ, 0x08000000, 0, 7),
      BPF_STMT(BPF_LD | BPF_H | BPF_IND, kEtherTypeAt),
      BPF_JUMP(BPF_JMP | BPF_JEQ, ETH_P_IP, 0, 4),
      BPF_STMT(BPF_LD | BPF_B | BPF_IND, kInnerAt + 9),
      BPF_JUMP(BPF_JMP | BPF_JEQ, IPPROTO_TCP, 0, 2),
      BPF_STMT(BPF_LD | BPF_B | BPF_IND, kInnerAt + 33),
      BPF_JUMP(BPF_JMP | BPF_JSET, 0x02, 0, 1),
      BPF_STMT(BPF_RET, kSnapLength),
      BPF_STMT(BPF_RET, 0),
  });
  const sock_fprog filter{code.size(), code.data()};
  base::Fd raw(
      socket(ipv6 ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_UDP));
  if (setsockopt(raw.get(), SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) != 0) return {};
  return raw;
}

base::IpAddress AddressIn(std::string_view bytes) {
  return base::IpAddress::FromBytes(bytes.data(), bytes.size() == sizeof(in6_addr));
}

}  // namespace

std::optional<PeerLearner> PeerLearner::Open(const links::NetworkNamespace& host) {
  const auto here = links::NetworkNamespace::At("/proc/self/ns/net");
  if (!here.ok()) return std::nullopt;
  auto links = links::Links::Of(*here);
  if (!links.ok()) return std::nullopt;
  PeerLearner out(*std::move(links));
  const auto all = out.links_.List();
  if (!all.ok()) return std::nullopt;
  for (const links::Link& link : *all) {
    if (link.kind != "vxlan") continue;
    out.tunnels_[link.tunnel.id] = link;
    const auto known = out.links_.Forwardings(link.index);
    if (!known.ok()) return std::nullopt;
    for (const links::Forwarding& forwarding : *known) out.nodes_.insert(forwarding.node);
  }
  if (out.nodes_.empty()) return std::nullopt;
  const Status entered = host.Inside([&out] {
    out.socket_ = OpenRawSocket(out.nodes_.begin()->ipv6());
    return Status::Ok();
  });
  if (!entered.ok() || !out.socket_) return std::nullopt;
  return out;
}

void PeerLearner::Learn() {
  for (int count = 0; count < kPacketsPerCall; ++count) {
    std::array<char, kSnapLength> buffer{};
    sockaddr_in6 from{};
    socklen_t from_size = sizeof from;
    const ssize_t size = recvfrom(socket_.get(), buffer.data(), buffer.size(), 0,
                                  reinterpret_cast<sockaddr*>(&from), &from_size);
    if (size < 0) return;
    const std::string_view packet(buffer.data(), static_cast<std::size_t>(size));
    // Only an IPv4 raw socket receives the outer IP header.
    const std::size_t header =
        from.sin6_family == AF_INET ? static_cast<std::size_t>(buffer[0] & 15) * 4 : 0;
    if (packet.size() < header + kInnerAt) continue;
    const std::string_view from6(reinterpret_cast<const char*>(&from.sin6_addr),
                                 sizeof from.sin6_addr);
    OnDatagram(AddressIn(header > 0 ? packet.substr(12, 4) : from6), packet.substr(header));
  }
}

void PeerLearner::OnDatagram(const base::IpAddress& node, std::string_view datagram) {
  const auto packet = ParseTunnelPacket(datagram);
  if (!packet || !nodes_.contains(node) || learnt_.size() >= kMaxLearnt) return;
  const auto tunnel = tunnels_.find(packet->tunnel_id);
  if (tunnel == tunnels_.end() || packet->port != tunnel->second.tunnel.port) return;
  const base::IpAddress task = AddressIn(packet->task);
  base::IpAddress& known = learnt_[{tunnel->first, task}];
  if (known == node) return;
  const std::string mac = links::MacOf(packet->mac_number);
  const int link = tunnel->second.index;
  if (links_.SetForwarding(link, {mac, node}).ok() && links_.SetNeighbour(link, {task, mac}).ok())
    known = node;
}

}  // namespace swarm::network_overlay
