#include "tls/dial.h"

#include <sys/socket.h>
#include <sys/un.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cerrno>
#include <cstring>
#include <deque>
#include <list>
#include <utility>
#include <vector>

#include "base/tcp_segments.h"

namespace swarm::tls {
namespace {

using boost::asio::ip::tcp;
using boost::system::error_code;

// The time after which the next address is tried beside a silent one, as in RFC 8305.
constexpr auto kHeadStart = std::chrono::milliseconds(250);

// An address as the kernel takes it.
struct Address {
  sockaddr_storage bytes{};
  socklen_t size = 0;

  template <class Endpoint>
  static Address Of(const Endpoint& endpoint) {
    Address address;
    address.size = static_cast<socklen_t>(endpoint.size());
    std::memcpy(&address.bytes, endpoint.data(), endpoint.size());
    return address;
  }
};

class Attempt : public std::enable_shared_from_this<Attempt> {
 public:
  Attempt(IoThread& io, Function<void(Result<Fd>)> done)
      : io_(io),
        resolver_(io_.context()),
        head_start_(io_.context()),
        deadline_(io_.context()),
        done_(std::move(done)) {}

  void Limit(Duration timeout) {
    deadline_.expires_after(timeout);
    deadline_.async_wait([weak = weak_from_this()](error_code cancelled) {
      const auto self = weak.lock();
      if (!cancelled && self) self->Finish(Status(Code::kUnavailable, "no answer in time"));
    });
  }

  void Start(const std::vector<tcp::endpoint>& endpoints) {
    std::deque<Address> addresses;
    for (const tcp::endpoint& endpoint : endpoints) addresses.push_back(Address::Of(endpoint));
    Later(std::move(addresses));
  }

  void Start(const Target& target) {
    if (target.is_unix()) {
      sockaddr_un address{};
      address.sun_family = AF_UNIX;
      std::memcpy(address.sun_path, target.unix_path.data(), target.unix_path.size());
      Address one;
      one.size = sizeof(address);
      std::memcpy(&one.bytes, &address, sizeof(address));
      return Later({one});
    }
    error_code error;
    const auto ip = boost::asio::ip::make_address(target.tcp.host, error);
    if (!error) {
      const auto port = static_cast<unsigned short>(std::stoi(target.tcp.port));
      return Later({Address::Of(tcp::endpoint(ip, port))});
    }
    Resolve(target.tcp);
  }

  void GiveUp() {
    done_ = nullptr;
    deadline_.cancel();
    resolver_.cancel();
    head_start_.cancel();
    sockets_.clear();
  }

 private:
  using Socket = boost::asio::posix::stream_descriptor;

  void Resolve(const HostPort& name) {
    resolver_.async_resolve(
        name.host, name.port, tcp::resolver::numeric_service,
        [weak = weak_from_this()](error_code error, const tcp::resolver::results_type& found) {
          const auto self = weak.lock();
          if (!self) return;
          if (error) return self->Finish(Status(Code::kUnavailable, error.message()));
          self->Start(std::vector<tcp::endpoint>(found.begin(), found.end()));
        });
  }

  void Later(std::deque<Address> addresses) {
    left_ = std::move(addresses);
    boost::asio::post(io_.context(), [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->TryNext(ENOENT);
    });
  }

  void TryNext(int last_error) {
    if (!done_) return;
    if (left_.empty()) {
      if (!sockets_.empty()) return;
      return Finish(Status(Code::kUnavailable, ErrnoText(last_error), CauseOfErrno(last_error)));
    }
    const Address address = left_.front();
    left_.pop_front();
    Fd fd(socket(address.bytes.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!fd) return TryNext(errno);
    TuneTcp(fd.get());
    const auto* peer = reinterpret_cast<const sockaddr*>(&address.bytes);
    base::LimitTcpSegments(fd.get(), peer);
    const int result = connect(fd.get(), peer, address.size);
    if (result == 0) return Finish(std::move(fd));
    if (errno != EINPROGRESS) return TryNext(errno);
    Socket connecting(io_.context());
    error_code error;
    connecting.assign(fd.get(), error);
    if (error) return TryNext(error.value());
    (void)fd.Release();
    const auto at = sockets_.insert(sockets_.end(), std::move(connecting));
    at->async_wait(Socket::wait_write, [weak = weak_from_this(), at](error_code failed) {
      const auto self = weak.lock();
      if (!failed && self && self->done_) self->Connected(at);
    });
    if (left_.empty()) return;
    head_start_.expires_after(kHeadStart);
    head_start_.async_wait([weak = weak_from_this()](error_code cancelled) {
      const auto self = weak.lock();
      if (!cancelled && self) self->TryNext(ETIMEDOUT);
    });
  }

  void Connected(std::list<Socket>::iterator at) {
    Fd fd(at->release());
    sockets_.erase(at);
    int error = 0;
    socklen_t size = sizeof(error);
    getsockopt(fd.get(), SOL_SOCKET, SO_ERROR, &error, &size);
    error != 0 ? TryNext(error) : Finish(std::move(fd));
  }

  void Finish(Result<Fd> result) {
    if (!done_) return;
    auto done = std::exchange(done_, nullptr);
    GiveUp();
    done(std::move(result));
  }

  IoThread& io_;
  tcp::resolver resolver_;
  std::list<Socket> sockets_;  // those that are connecting
  boost::asio::steady_timer head_start_;
  boost::asio::steady_timer deadline_;
  Function<void(Result<Fd>)> done_;
  std::deque<Address> left_;
};

}  // namespace

std::string Target::Printed() const {
  if (is_unix()) return "unix://" + unix_path;
  const bool v6 = tcp.host.find(':') != std::string::npos;
  return (v6 ? "[" + tcp.host + "]" : tcp.host) + ":" + tcp.port;
}

Result<Target> ParseTarget(std::string_view address) {
  constexpr std::string_view kUnix = "unix://";
  Target target;
  if (!address.starts_with(kUnix)) {
    SWARM_ASSIGN_OR_RETURN(target.tcp, ParseHostPort(address));
    if (target.tcp.host.empty()) {
      return Status(Code::kInvalidArgument,
                    "address \"" + std::string(address) + "\": there is no host to reach");
    }
    return target;
  }
  target.unix_path = address.substr(kUnix.size());
  if (target.unix_path.empty() || target.unix_path.size() >= sizeof(sockaddr_un::sun_path)) {
    return Status(Code::kInvalidArgument,
                  "address \"" + std::string(address) + "\": the path must have 1 to " +
                      std::to_string(sizeof(sockaddr_un::sun_path) - 1) + " characters");
  }
  return target;
}

std::shared_ptr<void> Connect(IoThread& io, const Target& target, Duration timeout,
                              Function<void(Result<Fd>)> done) {
  auto attempt = std::make_shared<Attempt>(io, std::move(done));
  attempt->Limit(timeout);
  attempt->Start(target);
  return attempt;
}

std::shared_ptr<void> Connect(IoThread& io, const std::vector<tcp::endpoint>& addresses,
                              Duration timeout, Function<void(Result<Fd>)> done) {
  auto attempt = std::make_shared<Attempt>(io, std::move(done));
  attempt->Limit(timeout);
  attempt->Start(addresses);
  return attempt;
}

}  // namespace swarm::tls
