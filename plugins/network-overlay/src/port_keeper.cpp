#include "port_keeper.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "base/strings.h"
#include "rules_text.h"

namespace swarm::network_overlay {
namespace {

int MakeSocket(int family, Protocol protocol) {
  switch (protocol) {
    case Protocol::kUdp:
      return socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    case Protocol::kSctp:
      return socket(family, SOCK_STREAM | SOCK_CLOEXEC, IPPROTO_SCTP);
    case Protocol::kTcp:
      break;
  }
  return socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
}

bool BindTo(int socket, const std::string& address, std::uint16_t port) {
  sockaddr_in own{};
  own.sin_family = AF_INET;
  own.sin_port = htons(port);
  if (!address.empty()) inet_pton(AF_INET, address.c_str(), &own.sin_addr);
  return bind(socket, reinterpret_cast<const sockaddr*>(&own), sizeof own) == 0;
}

bool BindToIpv6(int socket, const std::string& address, std::uint16_t port) {
  const int on = 1;
  setsockopt(socket, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
  sockaddr_in6 own{};
  own.sin6_family = AF_INET6;
  own.sin6_port = htons(port);
  if (!address.empty()) inet_pton(AF_INET6, address.c_str(), &own.sin6_addr);
  return bind(socket, reinterpret_cast<const sockaddr*>(&own), sizeof own) == 0;
}

// Connections that an earlier server has closed keep their port for a minute. SO_REUSEADDR allows
// the bind despite them, but would let other programs bind the port too, so only the second attempt
// sets it.
bool BindDespiteTimeWait(int socket, Protocol protocol, const std::string& address,
                         std::uint16_t port) {
  const auto bind_to = IsIpv6(address) ? BindToIpv6 : BindTo;
  const auto reuse = [socket](int on) {
    return setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0;
  };
  if (bind_to(socket, address, port)) return true;
  return errno == EADDRINUSE && protocol == Protocol::kTcp && reuse(1) &&
         bind_to(socket, address, port) && reuse(0);
}

// sockaddr_in and sockaddr_in6 have the port at the same offset.
std::uint16_t BoundPort(int socket) {
  sockaddr_in own{};
  socklen_t length = sizeof own;
  getsockname(socket, reinterpret_cast<sockaddr*>(&own), &length);
  return ntohs(own.sin_port);
}

Status BindError(Protocol protocol, std::uint16_t port, const std::string& address) {
  const std::string what =
      std::string(ProtocolName(protocol)) + " port " + std::to_string(port) + " of this host";
  if (errno == EADDRINUSE)
    return {Code::kAlreadyExists, what + " is in use by another program; publish another port"};
  if (errno == EADDRNOTAVAIL)
    return {Code::kFailedPrecondition,
            what + " cannot be published at " + address + ", which is not an address of this host"};
  return {Code::kUnavailable, what + " cannot be reserved: " + std::strerror(errno)};
}

// A port has a socket for each family, and the rest of the node needs descriptors too.
constexpr std::size_t kFilesPerPort = 4;

std::size_t MostReservedPorts() {
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  return files.rlim_cur / kFilesPerPort;
}

std::string FileLimitAdvice(std::size_t most) {
  return "the limit on open files lets swarmd reserve only " + std::to_string(most) +
         " published ports; restart it with a limit (LimitNOFILE, ulimit -n) of at least " +
         std::to_string(kFilesPerPort) + " times the number of ports";
}

}  // namespace

PortKeeper::PortKeeper(Runtime& runtime, std::string uplink, Logger log)
    : uplink_(std::move(uplink)),
      log_(log),
      most_reserved_(MostReservedPorts()),
      relay_(runtime, std::move(log)) {}

Result<std::uint16_t> PortKeeper::Take(Protocol protocol, std::uint16_t port,
                                       const std::string& address) {
  const std::vector<std::string> addresses = base::Split(address, ',');
  for (const std::string& one : addresses) {
    if (address.empty() || base::IpAddress::Parse(one)) continue;
    return Status(Code::kInvalidArgument,
                  "cannot publish a port at \"" + one + "\", which is not an IP address");
  }
  const auto known = kept_.find({protocol, port});
  if (known != kept_.end()) {
    const bool can_be_reserved_now = !known->second.reserved && reserved_ < most_reserved_;
    if (known->second.address == address && !can_be_reserved_now) return port;
    Release(protocol, port);
  }
  const bool reserve = reserved_ < most_reserved_;
  if (!reserve && port == 0) {
    // Refuse, because no socket would reserve the chosen port, and the kernel could choose it
    // again.
    return Status(Code::kResourceExhausted,
                  "cannot choose a port of this host: " + FileLimitAdvice(most_reserved_));
  }
  if (!reserve && !std::exchange(limit_logged_, true)) {
    log_.Warn(
        "Further published ports are not reserved against other programs, and clients with IPv6 "
        "reach them only if their tasks have IPv6",
        {{"error", FileLimitAdvice(most_reserved_)}});
  }
  // If the kernel chooses the port, try several times: a port that is free for IPv4 may be in use
  // for IPv6.
  for (int attempts = port == 0 ? 20 : 1;; --attempts) {
    Kept kept{.address = address, .reserved = reserve, .sockets = {}};
    Result<std::uint16_t> taken = port;
    for (const std::string& one : addresses) {
      if (taken.ok()) taken = Bind(protocol, *taken, one, kept);
    }
    if (taken.ok()) {
      if (reserve) ++reserved_;
      kept_[{protocol, *taken}] = std::move(kept);
      return taken;
    }
    if (attempts == 1) return taken;
  }
}

Result<std::uint16_t> PortKeeper::Bind(Protocol protocol, std::uint16_t port,
                                       const std::string& address, Kept& kept) {
  const bool at_ipv6 = IsIpv6(address);
  base::Fd first(MakeSocket(at_ipv6 ? AF_INET6 : AF_INET, protocol));
  // Where the kernel does not know the protocol, no program can take the port.
  if (first.get() < 0 && errno == EPROTONOSUPPORT && port != 0) return port;
  // A UDP socket would silently swallow packets that get past the rules. Bound to the uplink, it
  // receives nothing, but still keeps other programs from taking the port.
  const auto bind_udp_to_uplink = [&](int socket) {
    return protocol != Protocol::kUdp ||
           setsockopt(socket, SOL_SOCKET, SO_BINDTODEVICE, uplink_.data(), uplink_.size()) == 0;
  };
  if (first.get() < 0 || !bind_udp_to_uplink(first.get()) ||
      !BindDespiteTimeWait(first.get(), protocol, address, port))
    return BindError(protocol, port, address);
  const std::uint16_t taken = BoundPort(first.get());

  // A port that is restricted to one address is not published for the other family.
  base::Fd ipv6(address.empty() ? MakeSocket(AF_INET6, protocol) : -1);
  if (ipv6.get() >= 0) {
    // Without SO_REUSEADDR, connections relayed before a restart would block the port for a minute.
    const int reuse = protocol == Protocol::kTcp ? 1 : 0;
    setsockopt(ipv6.get(), SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof reuse);
    if (!bind_udp_to_uplink(ipv6.get()) || !BindToIpv6(ipv6.get(), "", taken))
      return BindError(protocol, taken, address);
    if (!kept.reserved) return taken;
    if (protocol == Protocol::kTcp) {
      if (listen(ipv6.get(), SOMAXCONN) != 0) return BindError(protocol, taken, address);
      relay_.Add(taken, ipv6.Release());
    } else {
      kept.sockets.push_back(std::move(ipv6));
    }
  }
  if (kept.reserved) kept.sockets.push_back(std::move(first));
  return taken;
}

void PortKeeper::Release(Protocol protocol, std::uint16_t port) {
  const auto known = kept_.find({protocol, port});
  if (known == kept_.end()) return;
  if (known->second.reserved) {
    --reserved_;
    if (protocol == Protocol::kTcp) relay_.Remove(port);
  }
  kept_.erase(known);
}

}  // namespace swarm::network_overlay
