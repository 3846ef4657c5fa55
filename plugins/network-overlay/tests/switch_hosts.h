// Hosts, tasks and connections for tests of Switch (see switch.h), all in network namespaces of
// their own.
#pragma once

#include <arpa/inet.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "links/network_namespace.h"
#include "support/cut_network.h"
#include "support/process.h"
#include "switch.h"

namespace swarm::network_overlay {

inline constexpr int kTimeoutMs = 3000;  // milliseconds

inline sockaddr_in AddressOf(const std::string& address, std::uint16_t port) {
  sockaddr_in out{};
  out.sin_family = AF_INET;
  out.sin_port = htons(port);
  inet_pton(AF_INET, address.c_str(), &out.sin_addr);
  return out;
}

inline bool Ready(int fd, short events, int limit = kTimeoutMs) {
  pollfd one{fd, events, 0};
  return poll(&one, 1, limit) == 1 && (one.revents & events) != 0;
}

// A socket in the namespace.
inline base::Fd SocketIn(const links::NetworkNamespace& space, int type) {
  base::Fd out;
  const Status status = space.Inside([&] {
    out.Reset(socket(AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    return Status::Ok();
  });
  return status.ok() ? std::move(out) : base::Fd();
}

inline base::Fd ListenIn(const links::NetworkNamespace& space, std::uint16_t port) {
  base::Fd out = SocketIn(space, SOCK_STREAM);
  const sockaddr_in any = AddressOf("0.0.0.0", port);
  const int yes = 1;
  setsockopt(out.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  if (bind(out.get(), reinterpret_cast<const sockaddr*>(&any), sizeof any) != 0 ||
      listen(out.get(), 16) != 0) {
    out.Reset();
  }
  return out;
}

// Returns a connected socket, or an invalid descriptor after `limit` or a refusal.
inline base::Fd Connect(const links::NetworkNamespace& from, const std::string& address,
                        std::uint16_t port, int limit = kTimeoutMs) {
  base::Fd out = SocketIn(from, SOCK_STREAM);
  const sockaddr_in to = AddressOf(address, port);
  const int begun = connect(out.get(), reinterpret_cast<const sockaddr*>(&to), sizeof to);
  int error = begun == 0 ? 0 : errno;
  if (error == EINPROGRESS) {
    socklen_t size = sizeof error;
    if (!Ready(out.get(), POLLOUT, limit)) return base::Fd();
    getsockopt(out.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  }
  if (error != 0) out.Reset();
  return out;
}

struct Accepted {
  base::Fd connection;
  std::string client;  // address
};

inline Accepted Accept(const base::Fd& listener) {
  Accepted out;
  sockaddr_in client{};
  socklen_t size = sizeof client;
  if (!Ready(listener.get(), POLLIN)) return out;
  out.connection.Reset(accept4(listener.get(), reinterpret_cast<sockaddr*>(&client), &size,
                               SOCK_CLOEXEC | SOCK_NONBLOCK));
  out.client = inet_ntoa(client.sin_addr);
  return out;
}

// Whether what one end writes arrives at the other.
inline bool Carries(const base::Fd& from, const base::Fd& to) {
  const std::string text = "hello";
  std::string got(text.size(), '\0');
  return from && to && write(from.get(), text.data(), text.size()) == 5 &&
         Ready(to.get(), POLLIN) && read(to.get(), got.data(), got.size()) == 5 && got == text;
}

// Returns the address that a listener in `to` sees when `from` connects, or "" on failure.
inline std::string ReachedFrom(const links::NetworkNamespace& from,
                               const links::NetworkNamespace& to, const std::string& address,
                               std::uint16_t port = 8000) {
  const base::Fd listener = ListenIn(to, port);
  const base::Fd client = Connect(from, address, port);
  if (!client) return {};
  const Accepted accepted = Accept(listener);
  return Carries(client, accepted.connection) && Carries(accepted.connection, client)
             ? accepted.client
             : "";
}

// Whether one packet with so many bytes of data arrives whole and unfragmented.
inline bool CarriesDatagram(const links::NetworkNamespace& from, const links::NetworkNamespace& to,
                            const std::string& address, std::size_t size) {
  const base::Fd receiver = SocketIn(to, SOCK_DGRAM);
  const base::Fd sender = SocketIn(from, SOCK_DGRAM);
  const sockaddr_in any = AddressOf("0.0.0.0", 8001);
  const sockaddr_in target = AddressOf(address, 8001);
  const int whole = IP_PMTUDISC_DO;
  setsockopt(sender.get(), IPPROTO_IP, IP_MTU_DISCOVER, &whole, sizeof whole);
  const std::string data(size, 'x');
  std::string got(size + 1, '\0');
  return bind(receiver.get(), reinterpret_cast<const sockaddr*>(&any), sizeof any) == 0 &&
         sendto(sender.get(), data.data(), size, 0, reinterpret_cast<const sockaddr*>(&target),
                sizeof target) == static_cast<ssize_t>(size) &&
         Ready(receiver.get(), POLLIN) &&
         read(receiver.get(), got.data(), got.size()) == static_cast<ssize_t>(size);
}

// A task without a process.
struct TestTask {
  TestTask() : space(*links::NetworkNamespace::Make()) {}
  std::string path() const { return "/proc/self/fd/" + std::to_string(space.fd()); }

  links::NetworkNamespace space;
};

// With `start` "10.1.1.", the network has the subnet 10.1.1.0/24 and the gateway 10.1.1.1.
inline OverlayNetwork NetworkOf(const std::string& id, const std::string& start,
                                std::uint32_t tunnel) {
  OverlayNetwork network;
  network.id = id;
  network.name = id;
  network.subnets = {{start + "0/24", start + "1", tunnel}};
  return network;
}

inline std::string HelperProgram() { return swarm::test::BuildDirectory() + "/bin/swarm-switch"; }

// Two hosts on one cable. Making them takes a second, so the tests of a suite share them.
class Hosts {
 public:
  links::NetworkNamespace At(int host) const {
    // On() returns the words "nsenter" and "--net=PATH".
    return *links::NetworkNamespace::At(network_.On(host)[1].substr(std::strlen("--net=")));
  }
  std::string Ip(int host) const { return network_.Ip(host); }
  std::string Folder(const std::string& name) const { return folder_ / name; }

  std::unique_ptr<Switch> Make(int host, const std::string& name, Logger log = Logger()) const {
    return Switch::Make(
        {.state_dir = Folder(name), .helper = HelperProgram(), .tunnel_address = Ip(host)},
        std::move(log));
  }
  Status Open(int host, Switch& made) const {
    return At(host).Inside([&] { return made.Open(); });
  }
  // Runs a shell script on the host, which must succeed, and returns its output.
  std::string Shell(int host, const std::string& script) const;
  // Returns the output of `nft list ruleset` on the host.
  std::string Rules(int host) const;
  // Whether the host is free of anything that a switch has left.
  bool Clean(int host) const;

 private:
  swarm::test::TemporaryFolder folder_;
  swarm::test::CutNetwork network_{2, folder_.path()};
};

class HostsTest : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    if (!Unavailable()) hosts_.emplace();
  }
  static void TearDownTestSuite() { hosts_.reset(); }
  void SetUp() override {
    if (const auto why = Unavailable()) GTEST_SKIP() << *why;
  }

  static std::optional<std::string> Unavailable() {
    if (const Status status = Switch::MissingRights(); !status.ok()) return status.message();
    return swarm::test::CutNetwork::Unavailable();
  }

  static inline std::optional<Hosts> hosts_;
};

}  // namespace swarm::network_overlay
