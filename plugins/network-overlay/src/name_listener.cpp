#include "name_listener.h"

#include <array>
#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <limits>
#include <utility>

#include "base/connection_limit.h"
#include "shares.h"

namespace swarm::network_overlay {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using asio::ip::udp;
using boost::system::error_code;

// The size of the receive buffer. Real queries are shorter.
constexpr std::size_t kLongestQuestion = 4096;
// The retry delay after an error that may last, such as too many open files.
constexpr auto kRetryDelay = std::chrono::milliseconds(100);
// The timeout for a client to send its next query, or to read an answer.
constexpr auto kClientTimeout = std::chrono::seconds(10);
constexpr std::size_t kClients = 512;
constexpr std::size_t kClientsOfOneTask = 64;

class UdpListener final : public NameListener, public std::enable_shared_from_this<UdpListener> {
 public:
  UdpListener(udp::socket socket, const NameHandler& handler)
      : socket_(std::move(socket)), retry_timer_(socket_.get_executor()), handler_(handler) {
    error_code ignored;
    socket_.non_blocking(true, ignored);
  }

  void Receive() {
    if (closed_) return;
    socket_.async_receive_from(asio::buffer(bytes_), from_,
                               [self = shared_from_this()](error_code error, std::size_t size) {
                                 self->Take(error, size);
                               });
  }

  // The socket stays open for the answers that are under way.
  void Close() override {
    closed_ = true;
    error_code ignored;
    socket_.cancel(ignored);
    retry_timer_.cancel();
  }

 private:
  void Take(error_code error, std::size_t size) {
    if (error) {
      if (closed_) return;
      retry_timer_.expires_after(kRetryDelay);
      retry_timer_.async_wait([self = shared_from_this()](error_code) { self->Receive(); });
      return;
    }
    handler_({std::string(bytes_.data(), size), from_.address().to_string(), false,
              [self = shared_from_this(), to = from_](const std::string& answer) {
                // If the socket is full, the answer is lost, and the client asks again.
                error_code ignored;
                self->socket_.send_to(asio::buffer(answer), to, 0, ignored);
              }});
    Receive();
  }

  udp::socket socket_;
  asio::steady_timer retry_timer_;
  const NameHandler& handler_;
  bool closed_ = false;
  udp::endpoint from_;
  std::array<char, kLongestQuestion> bytes_;
};

// Answers one query after the other. The object lives as long as it has pending operations.
class TcpClient final : public std::enable_shared_from_this<TcpClient> {
 public:
  TcpClient(tcp::socket socket, std::string address, std::shared_ptr<void> place,
            const NameHandler& handler)
      : socket_(std::move(socket)),
        idle_timer_(socket_.get_executor()),
        address_(std::move(address)),
        share_(std::move(place)),
        handler_(handler) {}

  void Start(base::ConnectionLimit& limit) {
    ticket_ = limit.Add(address_, [this] {
      error_code ignored;
      socket_.close(ignored);
    });
    Read();
  }

 private:
  void Read() {
    StartIdleTimer();
    ReadMessage(socket_, message_, [self = shared_from_this()](bool ok) {
      self->idle_timer_.cancel();
      if (!ok) return;
      self->handler_({self->message_, self->address_, true,
                      [self](std::string answer) { self->Write(std::move(answer)); }});
    });
  }

  void Write(std::string answer) {
    StartIdleTimer();
    WriteMessage(socket_, std::move(answer), [self = shared_from_this()](bool ok) {
      if (ok) self->Read();
    });
  }

  void StartIdleTimer() {
    idle_timer_.expires_after(kClientTimeout);
    idle_timer_.async_wait([weak = weak_from_this()](error_code error) {
      const auto self = weak.lock();
      error_code ignored;
      if (!error && self) self->socket_.close(ignored);
    });
  }

  tcp::socket socket_;
  asio::steady_timer idle_timer_;
  const std::string address_;
  const std::shared_ptr<void> share_;
  base::ConnectionLimit::Ticket ticket_;
  const NameHandler& handler_;
  std::string message_;
};

class TcpListener final : public NameListener, public std::enable_shared_from_this<TcpListener> {
 public:
  TcpListener(tcp::acceptor acceptor, const Clock& clock, Logger log, const NameHandler& handler)
      : acceptor_(std::move(acceptor)),
        retry_timer_(acceptor_.get_executor()),
        limit_("DNS", kClients, clock, std::move(log)),
        handler_(handler) {}

  void Accept() {
    acceptor_.async_accept([self = shared_from_this()](error_code error, tcp::socket socket) {
      if (!error) self->Serve(std::move(socket));
      if (!self->acceptor_.is_open()) return;
      if (!error) return self->Accept();
      self->limit_.LogAcceptFailure(error.message());
      self->retry_timer_.expires_after(kRetryDelay);
      self->retry_timer_.async_wait([self](error_code) {
        if (self->acceptor_.is_open()) self->Accept();
      });
    });
  }

  void Close() override {
    error_code ignored;
    acceptor_.close(ignored);
    retry_timer_.cancel();
  }

 private:
  void Serve(tcp::socket socket) {
    error_code error;
    const tcp::endpoint from = socket.remote_endpoint(error);
    if (error) return;
    std::string address = from.address().to_string();
    auto place = clients_.Take(address);
    if (place == nullptr) {
      return limit_.LogRefusal(
          address, "this task has " + std::to_string(kClientsOfOneTask) + " connections already");
    }
    std::make_shared<TcpClient>(std::move(socket), std::move(address), std::move(place), handler_)
        ->Start(limit_);
  }

  tcp::acceptor acceptor_;
  asio::steady_timer retry_timer_;
  base::ConnectionLimit limit_;
  Shares clients_{std::numeric_limits<std::size_t>::max(), kClientsOfOneTask};
  const NameHandler& handler_;
};

}  // namespace

std::shared_ptr<NameListener> ListenByUdp(udp::socket socket, const NameHandler& handler) {
  auto listener = std::make_shared<UdpListener>(std::move(socket), handler);
  listener->Receive();
  return listener;
}

std::shared_ptr<NameListener> ListenByTcp(tcp::acceptor acceptor, const Clock& clock, Logger log,
                                          const NameHandler& handler) {
  auto listener =
      std::make_shared<TcpListener>(std::move(acceptor), clock, std::move(log), handler);
  listener->Accept();
  return listener;
}

void ReadMessage(tcp::socket& stream, std::string& message, Function<void(bool)> done) {
  message.resize(2);
  asio::async_read(
      stream, asio::buffer(message),
      [&stream, &message, done = std::move(done)](error_code error, std::size_t) mutable {
        if (error) return done(false);
        message.resize(static_cast<std::size_t>(static_cast<unsigned char>(message[0])) << 8 |
                       static_cast<unsigned char>(message[1]));
        asio::async_read(
            stream, asio::buffer(message),
            [done = std::move(done)](error_code body, std::size_t) mutable { done(!body); });
      });
}

void WriteMessage(tcp::socket& stream, std::string message, Function<void(bool)> done) {
  const char size[] = {static_cast<char>(message.size() >> 8), static_cast<char>(message.size())};
  message.insert(0, size, sizeof size);
  auto kept = std::make_unique<const std::string>(std::move(message));
  const auto bytes = asio::buffer(*kept);
  asio::async_write(stream, bytes,
                    [kept = std::move(kept), done = std::move(done)](
                        error_code error, std::size_t) mutable { done(!error); });
}

}  // namespace swarm::network_overlay
