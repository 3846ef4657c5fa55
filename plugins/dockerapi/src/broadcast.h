// Passes one request on to several engines, body and all, and joins their progress into one answer:
// for `docker pull` and `docker load`.
#pragma once

#include <array>
#include <boost/asio/local/stream_protocol.hpp>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "destination.h"
#include "progress.h"
#include "relay.h"
#include "tunnel.h"

namespace swarm::dockerapi {

// Runs on the client's thread, and lives until all have ended.
class Broadcast final : public Closable, public std::enable_shared_from_this<Broadcast> {
 public:
  using Socket = boost::asio::local::stream_protocol::socket;

  // As for Tunnel.
  Broadcast(Socket client, RequestHeader header, std::string rest, int version);
  ~Broadcast() override;

  // `note`: the first line; may be empty.
  void Begin(const std::vector<Destination::Engine>& engines, const std::string& note);
  void Close() override;

 private:
  class Listener;

  void OnReached(Listener& engine, Result<Contact> contact);
  // The client's body, as fast as the slowest engine takes it.
  void PassOn(std::string bytes);
  void ReadFromClient();
  // `next` runs once the client has it.
  void Tell(const std::string& line, std::function<void()> next);
  void WriteNext();
  void OnEnded(Listener& engine);
  void Finish();

  Socket client_;
  const RequestHeader header_;
  std::string rest_;
  const int version_;
  std::vector<std::shared_ptr<Listener>> engines_;
  std::size_t unreached_ = 0;
  std::size_t unfinished_ = 0;
  std::size_t writing_ = 0;  // engines that have not taken the last bytes yet
  std::vector<Refusal> refusals_;
  std::array<char, 65536> from_client_;

  struct Piece {
    std::string bytes;
    std::function<void()> next;
  };
  std::deque<Piece> pieces_;  // for the client; the first one is being written
  bool begun_ = false;        // the answer
  bool closed_ = false;
};

}  // namespace swarm::dockerapi
