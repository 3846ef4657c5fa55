// One stream between two members: it carries one request frame, and at most one answer.
#pragma once

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <string>

#include "gossip/transport.h"

namespace swarm::gossip {

namespace asio = boost::asio;
using boost::system::error_code;

// Threading: the thread that runs `io`. The object stays alive until it has reported its result.
class SocketStream final : public std::enable_shared_from_this<SocketStream> {
 public:
  // Runs once, with a frame or an error.
  using Done = Function<void(Result<std::string>)>;

  explicit SocketStream(asio::io_context& io) : socket_(io), timeout_(io) {}
  explicit SocketStream(asio::ip::tcp::socket socket)
      : socket_(std::move(socket)), timeout_(socket_.get_executor()) {}

  // Connects and sends `frame`. The source address is `from`, unless that is unspecified.
  void Ask(const asio::ip::address& from, const asio::ip::tcp::endpoint& to, std::string frame,
           bool awaits_answer, Duration at_most, Done done);
  // Reads the frame of a member that has connected. The stream stays open for an answer.
  void Read(Duration at_most, Done done);
  void Answer(std::string frame);
  void Close();

 private:
  void Write(std::string frame, Function<void()> then);
  void ReadFrame();
  void AwaitEnd();
  void SetTimeout(Duration at_most);
  void End(Result<std::string> result);
  void Fail(const char* what, const error_code& error);

  asio::ip::tcp::socket socket_;
  asio::steady_timer timeout_;
  Done done_;
  bool connecting_ = false;
  std::string frame_;  // the frame to write, or the bytes that have been read so far
  std::array<char, 16 << 10> buffer_;
};

}  // namespace swarm::gossip
