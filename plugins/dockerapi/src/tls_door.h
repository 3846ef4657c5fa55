// Lets clients in over TCP: only with TLS, and only with a certificate of the chosen authority.
// Behind it they are served like those on this machine.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/ssl/context.hpp>
#include <functional>
#include <memory>
#include <string>

#include "base/connection_limit.h"
#include "relay.h"
#include "swarm/status.h"
#include "tls_files.h"

namespace swarm::dockerapi {

// Created on any thread, then used on the thread of `io`.
class TlsDoor final : public Closable, public std::enable_shared_from_this<TlsDoor> {
 public:
  using Plain = boost::asio::local::stream_protocol::socket;
  struct Callbacks {
    std::function<void(Plain client, const std::string& host)> enter;
    std::function<void(std::shared_ptr<Closable> open)> keep;
  };

  // `address`: "0.0.0.0:2376". The error names the setting that is wrong.
  static Result<std::shared_ptr<TlsDoor>> Open(boost::asio::io_context& io,
                                               const std::string& address, const TlsFiles& files,
                                               const Clock& clock, Logger logger);

  TlsDoor(boost::asio::io_context& io, boost::asio::ssl::context context, const Clock& clock,
          Logger logger);

  void Accept(Callbacks callbacks);
  void Close() override;

 private:
  void AcceptNext();
  void Greet(boost::asio::ip::tcp::socket socket);

  boost::asio::io_context& io_;
  boost::asio::ssl::context context_;
  boost::asio::ip::tcp::acceptor acceptor_;
  base::ConnectionLimit handshakes_;
  Callbacks callbacks_;
};

}  // namespace swarm::dockerapi
