// Clients that wait for a service as Docker's command line does: five times a second, each asks for
// the service, its tasks and the nodes.
//
//   waiting-bench --socket /run/swarmd-docker.sock [--clients N] [--seconds N]
#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <limits>
#include <memory>
#include <string>
#include <vector>

namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using Clock = std::chrono::steady_clock;
using Socket = asio::local::stream_protocol::socket;
using Error = boost::system::error_code;

constexpr auto kPeriod = std::chrono::milliseconds(200);

struct Shared {
  Clock::time_point end;
  std::vector<double> milliseconds;  // the latency of each request
  std::uint64_t rounds = 0;
  std::uint64_t late = 0;  // rounds that took longer than kPeriod
  std::uint64_t failed = 0;
};

class Client : public std::enable_shared_from_this<Client> {
 public:
  Client(asio::io_context& io, const std::string& path, const std::string& service, Shared& shared)
      : socket_(io), timer_(io), shared_(shared) {
    socket_.connect(asio::local::stream_protocol::endpoint(path));
    targets_ = {"/v1.50/services/" + service,
                "/v1.50/tasks?filters=%7B%22service%22%3A%7B%22" + service +
                    "%22%3Atrue%7D%2C%22_up-to-date%22%3A%7B%22true%22%3Atrue%7D%7D",
                "/v1.50/nodes"};
  }

  void Begin(Clock::duration after) {
    timer_.expires_after(after);
    timer_.async_wait([self = shared_from_this()](Error) { self->Round(); });
  }

 private:
  void Round() {
    round_start_ = Clock::now();
    if (round_start_ >= shared_.end) return;
    next_ = 0;
    SendRequest();
  }

  void SendRequest() {
    request_start_ = Clock::now();
    request_ = {http::verb::get, targets_[next_], 11};
    request_.set(http::field::host, "docker");
    http::async_write(socket_, request_, [self = shared_from_this()](Error error, std::size_t) {
      if (error) return self->Fail();
      self->reply_ = std::make_unique<http::response_parser<http::string_body>>();
      self->reply_->body_limit(std::numeric_limits<std::uint64_t>::max());
      http::async_read(self->socket_, self->buffer_, *self->reply_,
                       [self](Error read, std::size_t) { self->OnReply(read); });
    });
  }

  void OnReply(Error error) {
    if (error || reply_->get().result() != http::status::ok) return Fail();
    shared_.milliseconds.push_back(
        std::chrono::duration<double, std::milli>(Clock::now() - request_start_).count());
    if (++next_ < targets_.size()) return SendRequest();
    ++shared_.rounds;
    const auto took = Clock::now() - round_start_;
    if (took > kPeriod) ++shared_.late;
    Begin(std::max<Clock::duration>(kPeriod - took, Clock::duration::zero()));
  }

  void Fail() { ++shared_.failed; }

  Socket socket_;
  asio::steady_timer timer_;
  Shared& shared_;
  std::vector<std::string> targets_;
  std::size_t next_ = 0;
  Clock::time_point round_start_;
  Clock::time_point request_start_;
  http::request<http::empty_body> request_;
  boost::beast::flat_buffer buffer_;
  std::unique_ptr<http::response_parser<http::string_body>> reply_;
};

std::vector<std::string> ListServiceIds(asio::io_context& io, const std::string& path) {
  Socket socket(io);
  socket.connect(asio::local::stream_protocol::endpoint(path));
  http::request<http::empty_body> request(http::verb::get, "/v1.50/services", 11);
  request.set(http::field::host, "docker");
  http::write(socket, request);
  boost::beast::flat_buffer buffer;
  http::response_parser<http::string_body> reply;
  reply.body_limit(std::numeric_limits<std::uint64_t>::max());
  http::read(socket, buffer, reply);
  std::vector<std::string> out;
  const std::string& body = reply.get().body();
  const std::string key = "{\"ID\":\"";
  for (std::size_t at = 0; (at = body.find(key, at)) != std::string::npos; at += key.size()) {
    out.push_back(body.substr(at + key.size(), 25));
  }
  return out;
}

int Run(const std::string& path, int clients, int seconds) {
  asio::io_context io;
  const std::vector<std::string> services = ListServiceIds(io, path);
  if (services.empty()) {
    std::fprintf(stderr, "waiting-bench: there are no services to wait for\n");
    return 1;
  }
  Shared shared;
  shared.end = Clock::now() + std::chrono::seconds(seconds);
  for (int i = 0; i < clients; ++i) {
    const std::string& service = services[static_cast<std::size_t>(i) % services.size()];
    // Stagger the clients' starts.
    std::make_shared<Client>(io, path, service, shared)->Begin(kPeriod * i / clients);
  }
  io.run();
  auto& times = shared.milliseconds;
  std::sort(times.begin(), times.end());
  if (times.empty()) return 1;
  const auto at = [&times](double share) {
    return times[static_cast<std::size_t>(share * static_cast<double>(times.size() - 1))];
  };
  std::printf(
      "%d clients: %zu requests a second of %d; median %.1f ms, 99%% under %.1f ms; "
      "%llu of %llu rounds late, %llu clients failed\n",
      clients, times.size() / static_cast<std::size_t>(seconds), clients * 15, at(0.5), at(0.99),
      static_cast<unsigned long long>(shared.late), static_cast<unsigned long long>(shared.rounds),
      static_cast<unsigned long long>(shared.failed));
  return shared.failed == 0 ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  std::string socket;
  int clients = 500;
  int seconds = 10;
  for (int i = 1; i + 1 < argc; i += 2) {
    const std::string flag = argv[i];
    if (flag == "--socket") socket = argv[i + 1];
    if (flag == "--clients") clients = std::atoi(argv[i + 1]);
    if (flag == "--seconds") seconds = std::atoi(argv[i + 1]);
  }
  if (socket.empty() || clients < 1 || seconds < 1) {
    std::fprintf(stderr, "usage: waiting-bench --socket PATH [--clients N] [--seconds N]\n");
    return 2;
  }
  try {
    return Run(socket, clients, seconds);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "waiting-bench: %s\n", error.what());
    return 1;
  }
}
