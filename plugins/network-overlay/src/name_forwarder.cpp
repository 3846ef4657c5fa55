#include "name_forwarder.h"

#include <sys/random.h>
#include <sys/stat.h>

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <list>
#include <memory>
#include <sstream>
#include <utility>

#include "engine_resolver.h"
#include "links/network_namespace.h"
#include "name_listener.h"

namespace swarm::network_overlay {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using asio::ip::udp;
using boost::system::error_code;

constexpr std::size_t kMostServers = 3;

// Opens `socket` in the network namespace `from`. The namespace is opened anew each time, because
// keeping it open would keep the task's interfaces alive after the task has exited.
template <class Socket>
bool OpenSocketIn(const NamespacePath& from, Socket& socket,
                  const typename Socket::endpoint_type& to) {
  const auto open = [&] {
    error_code error;
    socket.open(to.protocol(), error);
    return Status::Ok();
  };
  if (from.path.empty()) return open().ok() && socket.is_open();
  const auto space = links::NetworkNamespace::At(from.path);
  struct stat info{};
  const bool opened = space.ok() && fstat(space->fd(), &info) == 0 && info.st_ino == from.inode &&
                      space->Inside(open).ok() && socket.is_open();
  if (!opened || to.address().to_string() != kEngineResolver) return opened;
  return setsockopt(socket.native_handle(), SOL_SOCKET, SO_MARK, &kForwardedQuestionMark,
                    sizeof kForwardedQuestionMark) == 0;
}

}  // namespace

// One forwarded query. The object lives as long as it has pending operations.
class NameForwarder::Inquiry final : public std::enable_shared_from_this<Inquiry> {
 public:
  Inquiry(NameForwarder& forwarder, ForwardedQuestion question, Function<void(std::string)> done)
      : forwarder_(forwarder),
        question_(std::move(question)),
        client_query_id_(dns::ReadHead(question_.message)->id),
        done_(std::move(done)),
        timer_(forwarder.io_) {}

  // Sends the query to the next server. Servers that were asked before may still answer.
  void AskNext() {
    if (next_ == question_.servers.size()) {
      if (waiting_for_ == 0) Finish({});
      return;
    }
    error_code error;
    const asio::ip::address server = asio::ip::make_address(question_.servers[next_++], error);
    StartTimer();
    ++waiting_for_;
    if (error) return Fail();
    // A random ID and port keep anyone who cannot see the query from forging an answer.
    std::uint16_t id = 0;
    if (getrandom(&id, sizeof id, 0) != sizeof id) return Fail();
    dns::SetId(&question_.message, id);
    question_.by_tcp ? AskByTcp(server, id) : AskByUdp(server, id);
  }

 private:
  void StartTimer() {
    const bool is_last = next_ == question_.servers.size();
    timer_.expires_after(is_last ? forwarder_.options_.patience : forwarder_.options_.next_after);
    timer_.async_wait(
        [self = shared_from_this(), is_last, limit = ++timer_generation_](error_code error) {
          // The timer may have been restarted just as it expired.
          if (error || limit != self->timer_generation_ || !self->done_) return;
          is_last ? self->Finish({}) : self->AskNext();
        });
  }

  void AskByUdp(const asio::ip::address& server, std::uint16_t id) {
    udp::socket& socket = sockets_.emplace_back(forwarder_.io_);
    const udp::endpoint to(server, forwarder_.options_.port);
    if (!OpenSocketIn(question_.from, socket, to)) return Fail();
    error_code error;
    // The kernel chooses a random port, and accepts packets from this server only.
    socket.connect(to, error);
    if (!error) socket.non_blocking(true, error);
    if (!error) socket.send(asio::buffer(question_.message), 0, error);
    if (error) return Fail();
    Receive(socket, id);
  }

  void Receive(udp::socket& socket, std::uint16_t id) {
    socket.async_wait(
        udp::socket::wait_read, [self = shared_from_this(), &socket, id](error_code error) {
          if (!self->done_) return;
          auto& room = self->forwarder_.receive_buffer_;
          const std::size_t size = error ? 0 : socket.receive(asio::buffer(room), 0, error);
          if (error && error != asio::error::would_block) return self->Fail();
          if (error || !self->HandleAnswer({room.data(), size}, id)) {
            self->Receive(socket, id);
          }
        });
  }

  void AskByTcp(const asio::ip::address& server, std::uint16_t id) {
    Stream& stream = streams_.emplace_back(Stream{tcp::socket(forwarder_.io_), {}});
    const tcp::endpoint to(server, forwarder_.options_.port);
    if (!OpenSocketIn(question_.from, stream.socket, to)) return Fail();
    const auto next = [this](auto step) {
      return [self = shared_from_this(), step = std::move(step)](bool ok) {
        if (!self->done_) return;
        ok ? step() : self->Fail();
      };
    };
    const auto take = [this, &stream, id] {
      if (!HandleAnswer(stream.answer, id)) Fail();
    };
    const auto read = [&stream, next, take] {
      ReadMessage(stream.socket, stream.answer, next(take));
    };
    const auto write = [&stream, next, read, message = question_.message] {
      WriteMessage(stream.socket, message, next(read));
    };
    stream.socket.async_connect(to,
                                [connected = next(write)](error_code error) { connected(!error); });
  }

  // Whether `message` is a server's answer to this question.
  bool HandleAnswer(std::string_view message, std::uint16_t id) {
    const auto head = dns::ReadHead(message);
    if (!head || !head->is_answer || head->id != id) return false;
    // A server that cannot parse the query does not repeat the question.
    const bool is_error = !head->question && head->outcome != dns::Outcome::kOk;
    if (!is_error && !(head->question && dns::Same(*head->question, question_.question))) {
      return false;
    }
    if (is_error || head->outcome == dns::Outcome::kFailed ||
        head->outcome == dns::Outcome::kRefused) {
      Fail();
      return true;
    }
    std::string answer(message);
    dns::SetId(&answer, client_query_id_);
    Finish(std::move(answer));
    return true;
  }

  void Fail() {
    --waiting_for_;
    AskNext();
  }

  void Finish(std::string answer) {
    error_code ignored;
    for (udp::socket& socket : sockets_) socket.close(ignored);
    for (Stream& stream : streams_) stream.socket.close(ignored);
    timer_.cancel();
    std::exchange(done_, nullptr)(std::move(answer));
  }

  struct Stream {
    tcp::socket socket;
    std::string answer;
  };

  NameForwarder& forwarder_;
  ForwardedQuestion question_;
  const std::uint16_t client_query_id_;  // the ID in the client's query
  Function<void(std::string)> done_;     // null once finished
  asio::steady_timer timer_;
  int timer_generation_ = 0;  // how often the timer was set
  std::size_t next_ = 0;      // index of the next server to ask
  int waiting_for_ = 0;       // number of servers that may still answer
  std::list<udp::socket> sockets_;
  std::list<Stream> streams_;
};

NameForwarder::NameForwarder(asio::io_context& io, NameServerOptions options)
    : io_(io), options_(std::move(options)) {}

void NameForwarder::Ask(ForwardedQuestion question, Function<void(std::string)> done) {
  question.servers.resize(std::min(question.servers.size(), kMostServers));
  std::make_shared<Inquiry>(*this, std::move(question), std::move(done))->AskNext();
}

std::vector<std::string> ReadNameServers(std::string_view resolv_conf) {
  std::vector<std::string> servers;
  std::istringstream lines{std::string(resolv_conf)};
  for (std::string line; servers.size() < kMostServers && std::getline(lines, line);) {
    std::istringstream words(line);
    std::string word;
    std::string server;
    if (words >> word >> server && word == "nameserver") servers.push_back(server);
  }
  return servers;
}

}  // namespace swarm::network_overlay
