#include "syn_probe.h"

#include <linux/filter.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/random.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/fd.h"
#include "raw_packets.h"

namespace swarm::network_overlay {
namespace {

// The socket's filter truncates each reply to a length that encodes its kind.
constexpr int kAccepted = 1;
constexpr int kRefused = 2;

// Returns the length, or 0 if no packet waits.
int TakePacket(int socket) {
  std::array<char, kRefused> bytes{};
  return static_cast<int>(
      std::max<ssize_t>(recv(socket, bytes.data(), bytes.size(), MSG_DONTWAIT), 0));
}

class RawSynProbe final : public SynProbe {
 public:
  RawSynProbe(base::Fd raw, base::Fd port) : raw_(std::move(raw)), port_(std::move(port)) {}

  bool Accepted() override { return Answer() == kAccepted; }
  bool Refused() override { return Answer() == kRefused; }

 private:
  int Answer() { return answer_ = answer_ != 0 ? answer_ : TakePacket(raw_.get()); }

  const base::Fd raw_;
  const base::Fd port_;  // reserves the source port against other connections
  int answer_ = 0;
};

// Lets the socket receive only the SYN-ACK or the reset that answers `sequence` at `port`. Raw
// sockets of IPv6 see no IP header.
bool ReceiveOnlyAnswer(int socket, bool ipv6, std::uint16_t port, std::uint32_t sequence) {
  std::array<sock_filter, 12> code = {{
      {static_cast<std::uint16_t>(BPF_LDX | (ipv6 ? BPF_IMM : BPF_B | BPF_MSH)), 0, 0, 0},
      {BPF_LD | BPF_H | BPF_IND, 0, 0, 2},
      {BPF_JMP | BPF_JEQ, 0, 8, port},
      {BPF_LD | BPF_IND, 0, 0, 8},
      {BPF_JMP | BPF_JEQ, 0, 6, sequence + 1},
      {BPF_LD | BPF_B | BPF_IND, 0, 0, 13},
      {BPF_ALU | BPF_AND, 0, 0, TH_SYN | TH_ACK | TH_RST},
      {BPF_JMP | BPF_JEQ, 0, 1, TH_SYN | TH_ACK},
      {BPF_RET, 0, 0, kAccepted},
      {BPF_JMP | BPF_JEQ, 0, 1, TH_RST | TH_ACK},
      {BPF_RET, 0, 0, kRefused},
      {BPF_RET, 0, 0, 0},
  }};
  const sock_fprog program{static_cast<std::uint16_t>(code.size()), code.data()};
  if (setsockopt(socket, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) != 0) return false;
  // Discard the packets that arrived before the filter was attached.
  while (TakePacket(socket) != 0) {
  }
  return true;
}

tcphdr SynHeader(const SocketAddress& from, const SocketAddress& to, std::uint32_t sequence) {
  tcphdr head{};
  head.source = htons(from.port());
  head.dest = htons(to.port());
  head.seq = htonl(sequence);
  head.doff = sizeof head / 4;
  head.syn = 1;
  head.window = htons(0xffff);
  // The checksum covers a pseudo header. For both IPv4 and IPv6, that header has the same sum as
  // these bytes plus the two addresses.
  std::string summed = {0, IPPROTO_TCP, 0, sizeof head};
  for (const base::IpAddress& address : {from.address(), to.address()}) {
    summed.append(address.data(), address.data() + address.size());
  }
  summed.append(reinterpret_cast<const char*>(&head), sizeof head);
  head.check = htons(InternetChecksum(summed));
  return head;
}

}  // namespace

std::unique_ptr<SynProbe> SendSyn(const std::string& address, std::uint16_t port,
                                  const std::string& interface) {
  const auto peer = base::IpAddress::Parse(address);
  if (!peer) return nullptr;
  base::Fd raw(socket(peer->family(), SOCK_RAW | SOCK_CLOEXEC, IPPROTO_TCP));
  base::Fd own(socket(peer->family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
  const SocketAddress host(*peer, 0);
  SocketAddress from = host;
  if (!raw || !own ||
      (!interface.empty() && setsockopt(raw.get(), SOL_SOCKET, SO_BINDTODEVICE, interface.data(),
                                        interface.size()) != 0) ||
      connect(raw.get(), host.get(), host.size()) != 0 || !from.ReadFrom(raw.get())) {
    return nullptr;
  }
  from = SocketAddress(from.address(), 0);
  std::uint32_t sequence = 0;
  if (bind(own.get(), from.get(), from.size()) != 0 || !from.ReadFrom(own.get()) ||
      getrandom(&sequence, sizeof sequence, 0) < 0 ||
      !ReceiveOnlyAnswer(raw.get(), peer->ipv6(), from.port(), sequence)) {
    return nullptr;
  }
  const tcphdr head = SynHeader(from, {*peer, port}, sequence);
  if (send(raw.get(), &head, sizeof head, MSG_DONTWAIT) < 0) return nullptr;
  return std::make_unique<RawSynProbe>(std::move(raw), std::move(own));
}

}  // namespace swarm::network_overlay
