// Passes a request on to an engine, and then everything that client and engine say to each other.
#pragma once

#include <boost/asio/local/stream_protocol.hpp>
#include <boost/beast/http/message.hpp>
#include <memory>
#include <string>

#include "reach.h"
#include "relay.h"

namespace swarm::dockerapi {

using RequestHeader = boost::beast::http::request_header<>;

// The request's header as this engine is to get it: in a version that the engine has, and as the
// last request on its connection. `version`: of the client, as in Request.
std::string HeaderFor(RequestHeader header, int version, int newest);

// Runs on the client's thread, and lives until both have ended.
class Tunnel final : public Closable, public std::enable_shared_from_this<Tunnel> {
 public:
  using Socket = boost::asio::local::stream_protocol::socket;

  // `rest`: what the client has sent after the header. `version`: of the API, as in Request.
  Tunnel(Socket client, RequestHeader header, std::string rest, int version);

  void Begin(const Way& engine);
  void Close() override;

 private:
  void PassOn(Contact engine);
  void Refuse(const Status& why);

  Socket client_;
  const RequestHeader header_;
  const std::string rest_;
  const int version_;
  std::weak_ptr<Closable> attempt_;
  std::weak_ptr<Closable> carrier_;
  std::weak_ptr<Closable> relay_;
};

}  // namespace swarm::dockerapi
