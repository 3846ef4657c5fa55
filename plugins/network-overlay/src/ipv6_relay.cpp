#include "ipv6_relay.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <future>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/connection_limit.h"

namespace swarm::network_overlay {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

// The timeout for connecting to the task, which never answers if its node is gone.
constexpr std::chrono::seconds kConnectLimit(10);
// Kernels on the path may forget a half-closed connection after two idle minutes, and the client's
// own keepalive probes do not pass the relay. So the relay sends its own.
constexpr int kHalfClosedKeepaliveSeconds = 50;

// A client's connection, and the relay's connection to the task.
class Relayed : public std::enable_shared_from_this<Relayed> {
 public:
  // `ended` runs once, unless Close is called.
  Relayed(tcp::socket client, Function<void(Relayed*)> ended)
      : client_(std::move(client)),
        task_(client_.get_executor()),
        timer_(client_.get_executor(), kConnectLimit),
        ended_(std::move(ended)) {}

  void Start(std::uint16_t port, const std::string& host, base::ConnectionLimit& limit) {
    ticket_ = limit.Add(host, [this] { End(); });
    timer_.async_wait([self = shared_from_this()](error_code error) {
      if (!error) self->End();
    });
    const tcp::endpoint here(asio::ip::address_v4::loopback(), port);
    task_.async_connect(here, [self = shared_from_this()](error_code error) {
      if (error) return self->End();
      self->timer_.cancel();
      self->Pass(self->client_, self->task_, self->to_task_);
      self->Pass(self->task_, self->client_, self->to_client_);
    });
  }

  void Close() {
    ended_ = nullptr;
    ticket_.reset();
    timer_.cancel();
    for (tcp::socket* socket : {&client_, &task_}) {
      error_code ignored;
      // Reset the connection, so that the peer learns at once that data is lost.
      socket->set_option(asio::socket_base::linger(true, 0), ignored);
      socket->close(ignored);
    }
  }

 private:
  using Buffer = std::array<char, 16384>;

  void Pass(tcp::socket& from, tcp::socket& to, Buffer& buffer) {
    error_code ignored;
    from.set_option(asio::socket_base::keep_alive(true), ignored);
    from.set_option(tcp::no_delay(true), ignored);
    Read(from, to, buffer);
  }

  void Read(tcp::socket& from, tcp::socket& to, Buffer& buffer) {
    from.async_read_some(asio::buffer(buffer), [self = shared_from_this(), &from, &to, &buffer](
                                                   error_code error, std::size_t size) {
      if (error == asio::error::eof) return self->Finish(to);
      if (error) return self->End();
      asio::async_write(to, asio::buffer(buffer, size),
                        [self, &from, &to, &buffer](error_code failed, std::size_t) {
                          if (failed) return self->End();
                          self->Read(from, to, buffer);
                        });
    });
  }

  // Passes on a half-close. The other side may still answer.
  void Finish(tcp::socket& to) {
    error_code error;
    to.shutdown(tcp::socket::shutdown_send, error);
    if (error) return End();
    if (!std::exchange(half_closed_, true)) {
      setsockopt(task_.native_handle(), IPPROTO_TCP, TCP_KEEPIDLE, &kHalfClosedKeepaliveSeconds,
                 sizeof kHalfClosedKeepaliveSeconds);
      return;
    }
    client_.close(error);
    task_.close(error);
    if (ended_) std::exchange(ended_, nullptr)(this);
  }

  void End() {
    auto ended = std::exchange(ended_, nullptr);
    Close();
    if (ended) ended(this);
  }

  tcp::socket client_;
  tcp::socket task_;
  asio::steady_timer timer_;  // the timeout for connecting to the task
  Function<void(Relayed*)> ended_;
  base::ConnectionLimit::Ticket ticket_;
  Buffer to_task_{};
  Buffer to_client_{};
  bool half_closed_ = false;
};

}  // namespace

class Ipv6Relay::Core : public std::enable_shared_from_this<Core> {
 public:
  Core(const Clock& clock, Logger log)
      : limit_("published ports over IPv6", kMostConnections, clock, std::move(log)) {}

  void Add(std::uint16_t port, int listener) {
    auto acceptor = std::make_shared<tcp::acceptor>(io);
    error_code error;
    acceptor->assign(tcp::v6(), listener, error);
    acceptors_[port] = acceptor;
    Accept(port, acceptor);
  }

  void Remove(std::uint16_t port) {
    const auto found = acceptors_.find(port);
    if (found == acceptors_.end()) return;
    error_code ignored;
    found->second->close(ignored);
    acceptors_.erase(found);
  }

  void Close() {
    while (!acceptors_.empty()) Remove(acceptors_.begin()->first);
    for (const auto& connection : std::exchange(connections_, {})) connection->Close();
    work_.reset();
  }

  asio::io_context io{1};

 private:
  void Accept(std::uint16_t port, const std::shared_ptr<tcp::acceptor>& acceptor) {
    acceptor->async_accept(
        [self = shared_from_this(), port, acceptor](error_code error, tcp::socket client) {
          if (!acceptor->is_open()) return;
          if (error) {
            self->limit_.LogAcceptFailure(error.message());
            return self->AcceptLater(port, acceptor);
          }
          self->Relay(port, std::move(client));
          self->Accept(port, acceptor);
        });
  }

  // Retries later, because the process has temporarily run out of file descriptors.
  void AcceptLater(std::uint16_t port, const std::shared_ptr<tcp::acceptor>& acceptor) {
    auto timer = std::make_shared<asio::steady_timer>(io, std::chrono::milliseconds(100));
    timer->async_wait([self = shared_from_this(), port, acceptor, timer](error_code) {
      if (acceptor->is_open()) self->Accept(port, acceptor);
    });
  }

  void Relay(std::uint16_t port, tcp::socket client) {
    error_code gone;
    const std::string host = client.remote_endpoint(gone).address().to_string();
    if (gone) return;
    auto connection = std::make_shared<Relayed>(std::move(client), [this](Relayed* ended) {
      connections_.erase(ended->shared_from_this());
    });
    if (limit_.IsAtHostLimit(host)) {
      limit_.LogRefusal(host,
                        "the connection limit is reached, and this host has the most connections");
      return connection->Close();
    }
    connections_.insert(connection);
    connection->Start(port, host, limit_);
  }

  std::optional<asio::executor_work_guard<asio::io_context::executor_type>> work_{
      asio::make_work_guard(io)};
  std::map<std::uint16_t, std::shared_ptr<tcp::acceptor>> acceptors_;
  base::ConnectionLimit limit_;
  std::set<std::shared_ptr<Relayed>> connections_;
};

Ipv6Relay::Ipv6Relay(Runtime& runtime, Logger log)
    : core_(std::make_shared<Core>(runtime.clock(), std::move(log))),
      loop_(runtime.NewLoop("ipv6-relay", LoopKind::kThread)) {
  loop_->Post([core = core_] { core->io.run(); });
}

Ipv6Relay::~Ipv6Relay() {
  asio::post(core_->io, [core = core_] { core->Close(); });
  loop_->Stop();
  // If the thread never started, the posted handlers have to be run here.
  core_->io.restart();
  core_->io.poll();
}

void Ipv6Relay::Add(std::uint16_t port, int listener) {
  asio::post(core_->io, [core = core_, port, listener] { core->Add(port, listener); });
}

void Ipv6Relay::Remove(std::uint16_t port) {
  std::promise<void> removed;
  asio::post(core_->io, [this, port, &removed] {
    core_->Remove(port);
    removed.set_value();
  });
  removed.get_future().wait();
}

}  // namespace swarm::network_overlay
