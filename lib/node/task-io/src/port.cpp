#include "task_io/port.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <thread>
#include <utility>

namespace swarm::task_io {
namespace {

// The sockets for IPv4 and IPv6. A socket is empty if the kernel lacks its family.
using Sockets = std::array<base::Fd, 2>;

Sockets MakeSockets() {
  constexpr int kType = SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK;
  return {base::Fd(socket(AF_INET, kType, 0)), base::Fd(socket(AF_INET6, kType, 0))};
}

class TcpChannel final : public Channel {
 public:
  TcpChannel(Sockets sockets, std::uint16_t port) : sockets_(std::move(sockets)), port_(port) {}

  // Each call connects again, because a repeated connect() on a non-blocking socket reports the
  // result of the attempt that is under way.
  std::optional<Status> Open(Waits& waits) override {
    for (; family_ < sockets_.size(); sockets_[family_++].Reset()) {
      if (Connect() == 0 || errno == EISCONN) {
        const int on = 1;
        setsockopt(fd(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
        if (family_ == 0) sockets_[1].Reset();
        return Status::Ok();
      }
      if (errno == EINPROGRESS || errno == EALREADY) {
        waits.For(fd(), POLLOUT);
        return std::nullopt;
      }
    }
    return NothingListens(port_);
  }

  std::optional<Result<StreamChunk>> Receive(Waits& waits) override {
    char buffer[StreamChunk::kMaxBytes];
    const ssize_t size = recv(fd(), buffer, sizeof buffer, 0);
    if (size > 0) return Data({buffer, static_cast<std::size_t>(size)});
    if (size == 0) return End();
    if (errno != EAGAIN) return Broken();
    waits.For(fd(), POLLIN);
    return std::nullopt;
  }

  Result<std::size_t> Send(std::string_view data, Waits& waits) override {
    const ssize_t size = send(fd(), data.data(), data.size(), MSG_NOSIGNAL);
    if (size >= 0) return static_cast<std::size_t>(size);
    if (errno != EAGAIN) return Broken();
    waits.For(fd(), POLLOUT);
    return std::size_t{0};
  }

  void EndInput() override { shutdown(fd(), SHUT_WR); }

 private:
  int fd() const { return sockets_[family_].get(); }

  int Connect() const {
    if (family_ == 0) {
      const sockaddr_in address{AF_INET, htons(port_), {htonl(INADDR_LOOPBACK)}, {}};
      return connect(fd(), reinterpret_cast<const sockaddr*>(&address), sizeof address);
    }
    const sockaddr_in6 address{AF_INET6, htons(port_), 0, in6addr_loopback, 0};
    return connect(fd(), reinterpret_cast<const sockaddr*>(&address), sizeof address);
  }

  Status Broken() const {
    const std::string why = std::strerror(errno);
    return {Code::kAborted,
            "the connection to port " + std::to_string(port_) + " of the task ended: " + why};
  }

  Sockets sockets_;
  std::size_t family_ = 0;
  const std::uint16_t port_;
};

}  // namespace

Status NothingListens(std::uint16_t port) {
  return {Code::kUnavailable,
          "nothing listens on port " + std::to_string(port) + " of the task's loopback interface"};
}

bool IsOwnNetwork(const base::Fd& network) {
  struct stat own{};
  struct stat other{};
  return stat("/proc/thread-self/ns/net", &own) == 0 && fstat(network.get(), &other) == 0 &&
         own.st_ino == other.st_ino;
}

Result<std::unique_ptr<Channel>> PortChannel(const base::Fd& network, std::uint16_t port) {
  Sockets sockets;
  int error = 0;
  const auto make = [&] {
    sockets = MakeSockets();
    error = errno;
  };
  if (!network || IsOwnNetwork(network)) {
    make();
  } else {
    // A socket keeps its namespace. Use a throwaway thread, so that no thread stays in the task's
    // namespace.
    std::thread([&] {
      if (setns(network.get(), CLONE_NEWNET) == 0) return make();
      error = errno;
    }).join();
  }
  if (!sockets[0]) {
    return Status(
        error == EPERM ? Code::kPermissionDenied : Code::kResourceExhausted,
        std::string("cannot make a socket in the task's network: ") + std::strerror(error));
  }
  return std::unique_ptr<Channel>(std::make_unique<TcpChannel>(std::move(sockets), port));
}

}  // namespace swarm::task_io
