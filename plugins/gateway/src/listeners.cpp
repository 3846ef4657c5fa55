#include "listeners.h"

#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <cstring>
#include <map>
#include <memory>
#include "base/ip_address.h"
#include "base/strings.h"

namespace swarm::gateway {
namespace {

// Opens a listening socket. For "::" on a machine without IPv6, returns an empty descriptor.
Result<base::Fd> Listen(const std::string& address, const std::string& port) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (getaddrinfo(address.c_str(), port.c_str(), &hints, &found) != 0) {
    return Status(Code::kInvalidArgument, address + " is not an IP address");
  }
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> at(found, &freeaddrinfo);
  base::Fd out(socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!out && errno == EAFNOSUPPORT && address == "::") return out;
  const int on = 1;
  setsockopt(out.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  // Allow an address that this machine lacks: a floating address may currently be assigned to
  // another machine.
  setsockopt(out.get(), IPPROTO_IP, IP_FREEBIND, &on, sizeof on);
  // Otherwise IPv4 clients would have addresses such as ::ffff:192.0.2.1.
  if (at->ai_family == AF_INET6) setsockopt(out.get(), IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
  if (bind(out.get(), at->ai_addr, at->ai_addrlen) == 0 && listen(out.get(), SOMAXCONN) == 0) {
    return out;
  }
  if (errno != EADDRINUSE)
    return Status(Code::kUnavailable,
                  "the proxy cannot listen on port " + port + ": " + std::strerror(errno));
  return Status(Code::kUnavailable,
                "port " + port +
                    " is in use by another program: stop the program that `ss -ltnp sport = :" +
                    port + "` shows on this node");
}

// Duplicates the listening sockets of `process`, keyed by "ADDRESS/PORT". In every release, they
// are the process's first descriptors after stderr.
std::map<std::string, base::Fd> ListenersOf(pid_t process) {
  std::map<std::string, base::Fd> out;
  const base::Fd handle(static_cast<int>(syscall(SYS_pidfd_open, process, 0)));
  for (int number = 3;; ++number) {
    base::Fd socket(static_cast<int>(syscall(SYS_pidfd_getfd, handle.get(), number, 0)));
    sockaddr_storage storage{};
    auto* at = reinterpret_cast<sockaddr*>(&storage);
    socklen_t size = sizeof storage;
    char address[NI_MAXHOST];
    char port[NI_MAXSERV];
    if (getsockname(socket.get(), at, &size) != 0 ||
        getnameinfo(at, size, address, sizeof address, port, sizeof port,
                    NI_NUMERICHOST | NI_NUMERICSERV) != 0)
      return out;
    out.try_emplace(std::string(address) + "/" + port, std::move(socket));
  }
}

}  // namespace

Listeners OpenListeners(const std::vector<std::string>& addresses, pid_t running) {
  std::map<std::string, base::Fd> shared = ListenersOf(running);
  Listeners out;
  const std::vector<std::string> all{"0.0.0.0", "::"};
  for (const std::string& address : addresses.empty() ? all : addresses) {
    for (const std::string port : {"80", "443"}) {
      const std::string key = base::IpAddress::Parse(address).value_or(0).ToString() + "/" + port;
      out.shared = out.shared || shared.contains(key);
      Result<base::Fd> socket =
          shared.contains(key) ? std::move(shared.at(key)) : Listen(address, port);
      if (!socket.ok()) out.lacking.push_back(key);
      if (out.error.ok()) out.error = socket.status();
      if (socket.ok() && *socket) out.sockets.push_back({*std::move(socket), port == "443"});
    }
  }
  return out;
}

Status CheckAnyIsFree(const std::vector<std::string>& lacking) {
  Status status;
  for (const std::string& key : lacking) {
    const std::vector<std::string> parts = base::Split(key, '/');
    status = Listen(parts.front(), parts.back()).status();
    if (status.ok()) break;
  }
  return status;
}

}  // namespace swarm::gateway
